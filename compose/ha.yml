# Three etcd servers, three nodes, HAProxy, and poolers on request. Run compose/prepare first; compose/README.md walks through it.
# The services extend defaults.yml. KUMKI_POOLERS chooses among its variants, and is missing only in clusters that have poolers.
x-defaults: &defaults "${KUMKI_DEFAULTS:?compose/.env is missing or was not read. Run compose/prepare, or add the lines of compose/.env to your --env-file}"

x-etcd: &etcd
  extends: {file: *defaults, service: etcd}
  image: ${KUMKI_TOOLS_IMAGE:-kumki-tools}
  user: etcd
  restart: unless-stopped
  environment: &etcd-environment
    ETCD_LISTEN_CLIENT_URLS: http://0.0.0.0:2379
    ETCD_LISTEN_PEER_URLS: http://0.0.0.0:2380
    ETCD_INITIAL_CLUSTER: etcd1=http://etcd1:2380,etcd2=http://etcd2:2380,etcd3=http://etcd3:2380
    ETCD_INITIAL_CLUSTER_TOKEN: kumki
    ETCD_AUTO_COMPACTION_RETENTION: "1"
  healthcheck:
    test: [CMD, etcdctl, --endpoints=127.0.0.1:2379, endpoint, health]
    interval: 3s
    timeout: 3s
    retries: 20

x-node: &node
  extends: {file: *defaults, service: "node-${KUMKI_POOLERS:-on}"}
  image: ${KUMKI_IMAGE:-kumki}
  restart: unless-stopped
  stop_grace_period: 60s
  shm_size: 128m
  environment: &node-environment
    KUMKI_SCOPE: demo
    KUMKI_ETCD3_HOSTS: etcd1:2379,etcd2:2379,etcd3:2379
    KUMKI_SUPERUSER_PASSWORD_FILE: /run/secrets/superuser_password
    KUMKI_REPLICATION_PASSWORD_FILE: /run/secrets/replication_password
  secrets: [superuser_password, replication_password]
  # Started, not healthy: two of three etcd are enough, and a node waits for them by itself.
  depends_on:
    etcd1: {condition: service_started}
    etcd2: {condition: service_started}
    etcd3: {condition: service_started}

# A pooler has a container of its own, so that its clients stay connected while the node gets a new image.
x-pooler: &pooler
  extends: {file: *defaults, service: "pooler-${KUMKI_POOLERS:-on}"}
  image: ${KUMKI_IMAGE:-kumki}
  restart: unless-stopped
  command: [/opt/kumki/image/pooler-sidecar]
  healthcheck: {test: [CMD-SHELL, "test -S /var/run/kumki-poolers/$$HOSTNAME/primary/sidecar"], interval: 10s}
  tmpfs: [/var/lib/postgresql]
  volumes: ["poolers:/var/run/kumki-poolers"]

services:
  etcd1:
    <<: *etcd
    hostname: etcd1
    environment:
      <<: *etcd-environment
      ETCD_NAME: etcd1
      ETCD_ADVERTISE_CLIENT_URLS: http://etcd1:2379
      ETCD_INITIAL_ADVERTISE_PEER_URLS: http://etcd1:2380
    volumes: ["etcd1:/var/lib/etcd"]
  etcd2:
    <<: *etcd
    hostname: etcd2
    environment:
      <<: *etcd-environment
      ETCD_NAME: etcd2
      ETCD_ADVERTISE_CLIENT_URLS: http://etcd2:2379
      ETCD_INITIAL_ADVERTISE_PEER_URLS: http://etcd2:2380
    volumes: ["etcd2:/var/lib/etcd"]
  etcd3:
    <<: *etcd
    hostname: etcd3
    environment:
      <<: *etcd-environment
      ETCD_NAME: etcd3
      ETCD_ADVERTISE_CLIENT_URLS: http://etcd3:2379
      ETCD_INITIAL_ADVERTISE_PEER_URLS: http://etcd3:2380
    volumes: ["etcd3:/var/lib/etcd"]

  # A node's host name is its name in the cluster and the address it tells the others.
  node1:
    <<: *node
    hostname: node1
    environment: {<<: *node-environment, PGBOUNCER_SIDECAR: pooler1}
    volumes: ["node1:/var/lib/postgresql"]
    ports: ["127.0.0.1:${KUMKI_REST1_PORT:-8008}:8008"]
  node2:
    <<: *node
    hostname: node2
    environment: {<<: *node-environment, PGBOUNCER_SIDECAR: pooler2}
    volumes: ["node2:/var/lib/postgresql"]
    ports: ["127.0.0.1:${KUMKI_REST2_PORT:-8009}:8008"]
  node3:
    <<: *node
    hostname: node3
    environment: {<<: *node-environment, PGBOUNCER_SIDECAR: pooler3}
    volumes: ["node3:/var/lib/postgresql"]
    ports: ["127.0.0.1:${KUMKI_REST3_PORT:-8010}:8008"]
  # Only with `--profile four`: the walk through scales to it.
  node4:
    <<: *node
    hostname: node4
    profiles: [four]
    volumes: ["node4:/var/lib/postgresql"]

  pooler1: {<<: *pooler, hostname: pooler1}
  pooler2: {<<: *pooler, hostname: pooler2}
  pooler3: {<<: *pooler, hostname: pooler3}

  haproxy:
    extends: {file: *defaults, service: "haproxy-${KUMKI_POOLERS:-on}"}
    image: ${KUMKI_TOOLS_IMAGE:-kumki-tools}
    user: haproxy
    restart: unless-stopped
    command: [haproxy, -W, -db, -f, /etc/haproxy/haproxy.cfg]
    environment: {MAX_READ_LAG: "${KUMKI_MAX_READ_LAG:-}"}
    volumes: ["./haproxy.cfg:/etc/haproxy/haproxy.cfg:ro"]
    ports:
      - "127.0.0.1:${KUMKI_WRITE_PORT:-5000}:5000"
      - "127.0.0.1:${KUMKI_READ_PORT:-5001}:5001"
      - "127.0.0.1:${KUMKI_STATS_PORT:-7000}:7000"
    # Healthy: it runs, and there is a leader for the writes. A sick member doesn't keep it from starting.
    healthcheck:
      test: [CMD, bash, -c, "exec 3<>/dev/tcp/127.0.0.1/7001 && printf 'GET / HTTP/1.0\\r\\n\\r\\n' >&3 && read -r _ status _ <&3 && [ \"$$status\" = 200 ]"]
      interval: 3s
      timeout: 3s
      retries: 3
      start_period: 60s
    depends_on:
      node1: {condition: service_started}
      node2: {condition: service_started}
      node3: {condition: service_started}

  prometheus:
    profiles: [monitoring]
    build:
      context: .
      dockerfile: prometheus.Dockerfile
      args: {BASE: "${KUMKI_TOOLS_IMAGE:-kumki-tools}"}
    restart: unless-stopped
    secrets: [ca.crt]
    volumes:
      - ./prometheus.yml:/etc/prometheus/prometheus.yml:ro
      - ../docs/monitoring/alerts.yml:/etc/prometheus/alerts.yml:ro
      - prometheus:/var/lib/prometheus
    ports: ["127.0.0.1:${KUMKI_PROMETHEUS_PORT:-9090}:9090"]

networks:
  etcd: {internal: true}

volumes:
  etcd1:
  etcd2:
  etcd3:
  node1:
  node2:
  node3:
  node4:
  backups:
  prometheus:
  poolers:
    driver_opts: {type: tmpfs, device: tmpfs}

secrets:
  superuser_password: {file: "${KUMKI_SECRETS:-./secrets}/superuser_password"}
  replication_password: {file: "${KUMKI_SECRETS:-./secrets}/replication_password"}
  rest_password: {file: "${KUMKI_SECRETS:-./secrets}/rest_password"}
  etcd-ca.crt: {file: "${KUMKI_SECRETS:-./secrets}/etcd-ca.crt"}
  etcd.crt: {file: "${KUMKI_SECRETS:-./secrets}/etcd.crt"}
  etcd.key: {file: "${KUMKI_SECRETS:-./secrets}/etcd.key"}
  app_password: {file: "${KUMKI_SECRETS:-./secrets}/app_password"}
  ca.crt: {file: "${KUMKI_SECRETS:-./secrets}/ca.crt"}
  node.crt: {file: "${KUMKI_SECRETS:-./secrets}/node.crt"}
  node.key: {file: "${KUMKI_SECRETS:-./secrets}/node.key"}
