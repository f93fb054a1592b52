# One etcd and one node, for a look and for tests. In this directory:
#   ./prepare
#   docker compose -f single.yml up -d
#   PGPASSWORD=$(cat secrets/superuser_password) psql -h 127.0.0.1 -U postgres
x-defaults: &defaults "${KUMKI_DEFAULTS:?compose/.env is missing or was not read. Run compose/prepare, or add the lines of compose/.env to your --env-file}"

services:
  etcd:
    extends: {file: *defaults, service: etcd}
    image: ${KUMKI_TOOLS_IMAGE:-kumki-tools}
    user: etcd
    hostname: etcd
    restart: unless-stopped
    environment:
      ETCD_NAME: etcd
      ETCD_LISTEN_CLIENT_URLS: http://0.0.0.0:2379
      ETCD_ADVERTISE_CLIENT_URLS: http://etcd:2379
      ETCD_AUTO_COMPACTION_RETENTION: "1"
    healthcheck:
      test: [CMD, etcdctl, --endpoints=127.0.0.1:2379, endpoint, health]
      interval: 3s
      timeout: 3s
      retries: 20
    volumes: ["etcd:/var/lib/etcd"]
  node:
    extends: {file: *defaults, service: member}
    image: ${KUMKI_IMAGE:-kumki}
    hostname: node
    restart: unless-stopped
    stop_grace_period: 60s
    shm_size: 128m
    environment:
      KUMKI_SCOPE: single
      KUMKI_ETCD3_HOSTS: etcd:2379
      KUMKI_SUPERUSER_PASSWORD_FILE: /run/secrets/superuser_password
      KUMKI_REPLICATION_PASSWORD_FILE: /run/secrets/replication_password
    secrets: [superuser_password, replication_password]
    depends_on:
      etcd: {condition: service_healthy}
    volumes: ["node:/var/lib/postgresql"]
    ports:
      - "127.0.0.1:${KUMKI_WRITE_PORT:-5432}:5432"
      - "127.0.0.1:${KUMKI_REST_PORT:-8008}:8008"

networks:
  etcd: {internal: true}

volumes:
  etcd:
  node:

secrets:
  superuser_password: {file: "${KUMKI_SECRETS:-./secrets}/superuser_password"}
  replication_password: {file: "${KUMKI_SECRETS:-./secrets}/replication_password"}
  rest_password: {file: "${KUMKI_SECRETS:-./secrets}/rest_password"}
  etcd-ca.crt: {file: "${KUMKI_SECRETS:-./secrets}/etcd-ca.crt"}
  etcd.crt: {file: "${KUMKI_SECRETS:-./secrets}/etcd.crt"}
  etcd.key: {file: "${KUMKI_SECRETS:-./secrets}/etcd.key"}
