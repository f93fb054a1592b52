# One etcd and one node, for a look and for tests. Build both images and write the passwords first: compose/prepare.
services:
  etcd:
    image: ${KUMKI_TOOLS_IMAGE:-kumki-tools}
    user: etcd
    hostname: etcd
    restart: unless-stopped
    environment:
      ETCD_NAME: etcd
      ETCD_DATA_DIR: /var/lib/etcd/data
      ETCD_LISTEN_CLIENT_URLS: http://0.0.0.0:2379
      ETCD_ADVERTISE_CLIENT_URLS: http://etcd:2379
      ETCD_AUTO_COMPACTION_RETENTION: "1"
    command: [etcd]
    healthcheck:
      test: [CMD, etcdctl, --endpoints=127.0.0.1:2379, endpoint, health]
      interval: 3s
      timeout: 3s
      retries: 20
    volumes: ["etcd:/var/lib/etcd"]
  node:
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

volumes:
  etcd:
  node:

secrets:
  superuser_password: {file: "${KUMKI_SECRETS:-./secrets}/superuser_password"}
  replication_password: {file: "${KUMKI_SECRETS:-./secrets}/replication_password"}
