# Citus: a coordinator group behind HAProxy, and two worker groups of two nodes each. In this directory:
#   ./prepare --citus
#   docker compose -f citus.yml up -d
#   docker compose -f citus.yml exec -T coordinator1 kumkictl wait --members 6
#   docker compose -f citus.yml exec -T coordinator1 kumkictl citus status
#   PGPASSWORD=$(cat secrets/superuser_password) psql -h 127.0.0.1 -p 5002 -U postgres app
# Port 5002 leads to the coordinator's leader, and 5003 to its standby. Ports 5000 and 5001 lead to its two nodes, whatever their roles.
# There is only one etcd server, so use three in production.
x-defaults: &defaults "${KUMKI_DEFAULTS:?compose/.env is missing or was not read. Run compose/prepare, or add the lines of compose/.env to your --env-file}"

x-node: &node
  extends: {file: *defaults, service: member}
  image: ${KUMKI_IMAGE:-kumki-citus}
  restart: unless-stopped
  stop_grace_period: 60s
  shm_size: 128m
  secrets: [superuser_password, replication_password]
  depends_on: [etcd]

x-environment: &environment
  KUMKI_SCOPE: citus
  KUMKI_ETCD3_HOSTS: etcd:2379
  KUMKI_SUPERUSER_PASSWORD_FILE: /run/secrets/superuser_password
  KUMKI_REPLICATION_PASSWORD_FILE: /run/secrets/replication_password
  CITUS_ENABLE: "true"
  CITUS_DATABASE: app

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
  coordinator1:
    <<: *node
    hostname: coordinator1
    environment: {<<: *environment, CITUS_ROLE: coordinator}
    volumes: ["coordinator1:/var/lib/postgresql"]
    ports: ["127.0.0.1:${KUMKI_COORDINATOR1_PORT:-5000}:5432"]
  coordinator2:
    <<: *node
    hostname: coordinator2
    environment: {<<: *environment, CITUS_ROLE: coordinator}
    volumes: ["coordinator2:/var/lib/postgresql"]
    ports: ["127.0.0.1:${KUMKI_COORDINATOR2_PORT:-5001}:5432"]
  worker1a:
    <<: *node
    hostname: worker1a
    environment: {<<: *environment, CITUS_ROLE: worker, CITUS_GROUP: 1}
    volumes: ["worker1a:/var/lib/postgresql"]
  worker1b:
    <<: *node
    hostname: worker1b
    environment: {<<: *environment, CITUS_ROLE: worker, CITUS_GROUP: 1}
    volumes: ["worker1b:/var/lib/postgresql"]
  worker2a:
    <<: *node
    hostname: worker2a
    environment: {<<: *environment, CITUS_ROLE: worker, CITUS_GROUP: 2}
    volumes: ["worker2a:/var/lib/postgresql"]
  worker2b:
    <<: *node
    hostname: worker2b
    environment: {<<: *environment, CITUS_ROLE: worker, CITUS_GROUP: 2}
    volumes: ["worker2b:/var/lib/postgresql"]

  haproxy:
    image: ${KUMKI_TOOLS_IMAGE:-kumki-tools}
    user: haproxy
    restart: unless-stopped
    command: [haproxy, -W, -db, -f, /etc/haproxy/haproxy.cfg]
    environment: {MAX_READ_LAG: "${KUMKI_MAX_READ_LAG:-}"}
    volumes: ["./haproxy-citus.cfg:/etc/haproxy/haproxy.cfg:ro"]
    ports:
      - "127.0.0.1:${KUMKI_WRITE_PORT:-5002}:5000"
      - "127.0.0.1:${KUMKI_READ_PORT:-5003}:5001"
      - "127.0.0.1:${KUMKI_STATS_PORT:-7000}:7000"
    # Healthy: it runs, and there is a leader for the writes.
    healthcheck:
      test: [CMD, bash, -c, "exec 3<>/dev/tcp/127.0.0.1/7001 && printf 'GET / HTTP/1.0\\r\\n\\r\\n' >&3 && read -r _ status _ <&3 && [ \"$$status\" = 200 ]"]
      interval: 3s
      timeout: 3s
      retries: 3
      start_period: 60s
    depends_on: [coordinator1, coordinator2]

networks:
  etcd: {internal: true}

volumes:
  etcd:
  coordinator1:
  coordinator2:
  worker1a:
  worker1b:
  worker2a:
  worker2b:

secrets:
  superuser_password: {file: "${KUMKI_SECRETS:-./secrets}/superuser_password"}
  replication_password: {file: "${KUMKI_SECRETS:-./secrets}/replication_password"}
  rest_password: {file: "${KUMKI_SECRETS:-./secrets}/rest_password"}
  etcd-ca.crt: {file: "${KUMKI_SECRETS:-./secrets}/etcd-ca.crt"}
  etcd.crt: {file: "${KUMKI_SECRETS:-./secrets}/etcd.crt"}
  etcd.key: {file: "${KUMKI_SECRETS:-./secrets}/etcd.key"}
