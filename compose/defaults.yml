# The settings that the clusters share. compose/prepare names this file in compose/.env, and ha.yml, single.yml and citus.yml extend it.
services:
  any:
    logging:
      driver: json-file
      options: {max-size: 20m, max-file: "5"}

  # A client that can write to etcd controls the cluster. Local users reach every network, so etcd also requires a certificate.
  etcd:
    extends: {service: any}
    networks: [etcd]
    command: [bash, /opt/etcd.sh]
    volumes: ["./etcd.sh:/opt/etcd.sh:ro", "../chart/files/etcd-join.sh:/opt/etcd-join.sh:ro"]
    environment:
      ETCD_DATA_DIR: /var/lib/etcd/tls
      ETCD_CLIENT_CERT_AUTH: "true"
      ETCD_TRUSTED_CA_FILE: /run/secrets/etcd-ca.crt
      ETCD_CERT_FILE: /run/secrets/etcd.crt
      ETCD_KEY_FILE: /run/secrets/etcd.key
      ETCD_PEER_CLIENT_CERT_AUTH: "true"
      ETCD_PEER_TRUSTED_CA_FILE: /run/secrets/etcd-ca.crt
      ETCD_PEER_CERT_FILE: /run/secrets/etcd.crt
      ETCD_PEER_KEY_FILE: /run/secrets/etcd.key
      # The certificate has names, and a peer connects from its container's address. etcd.sh gives this setting the name that its etcd knows.
      ETCD_EXPERIMENTAL_PEER_SKIP_CLIENT_SAN_VERIFICATION: "true"
      ETCDCTL_CACERT: /run/secrets/etcd-ca.crt
      ETCDCTL_CERT: /run/secrets/etcd.crt
      ETCDCTL_KEY: /run/secrets/etcd.key
    secrets: [etcd-ca.crt, etcd.crt, etcd.key]

  member:
    extends: {service: any}
    networks: [default, etcd]
    environment:
      KUMKI_ETCD3_PROTOCOL: https
      KUMKI_ETCD3_CACERT: /run/secrets/etcd-ca.crt
      KUMKI_ETCD3_CERT: /run/secrets/etcd.crt
      KUMKI_ETCD3_KEY: /run/secrets/etcd.key
      KUMKI_RESTAPI_USERNAME: admin
      KUMKI_RESTAPI_PASSWORD_FILE: /run/secrets/rest_password
    secrets: [etcd-ca.crt, etcd.crt, etcd.key, rest_password]

  # Only ha.yml uses the rest.
  node:
    extends: {service: member}
    environment:
      KUMKI_RESTAPI_CERTFILE: /run/secrets/node.crt
      KUMKI_RESTAPI_KEYFILE: /run/secrets/node.key
      KUMKI_CTL_CACERT: /run/secrets/ca.crt
      KUMKI_CTL_CERTFILE: /run/secrets/node.crt
      KUMKI_CTL_KEYFILE: /run/secrets/node.key
      BACKUP_ENABLED: "true"
      BACKUP_VERIFY_INTERVAL_HOURS: "168"
      # These count only at the cluster's first start. After a change, "docker compose up" replaces all nodes at once.
      FAST_FAILOVER: "true"
      POSTGRES_DB: app
      SETUP_OWNER: app
      SETUP_OWNER_PASSWORD_FILE: /run/secrets/app_password
    secrets: [ca.crt, node.crt, node.key, app_password]
    volumes:
      - backups:/var/lib/pgbackrest
      - poolers:/var/run/kumki-poolers
      - ../chart/files/setup.sh:/docker-entrypoint-initdb.d/0-0-setup.sh:ro

  # One variant for each value of KUMKI_POOLERS. With "on", the agents choose the mode.
  node-off: {extends: {service: node}, environment: {PGBOUNCER_ENABLED: "false"}}
  node-on: {extends: {service: node}, environment: {PGBOUNCER_ENABLED: "true"}}
  node-session: {extends: {service: node-on}, environment: {PGBOUNCER_POOL_MODE: session}}
  node-transaction: {extends: {service: node-on}, environment: {PGBOUNCER_POOL_MODE: transaction}}

  pooler-off: {profiles: [poolers]}
  pooler-on: &pooler {extends: {service: any}}
  pooler-session: *pooler
  pooler-transaction: *pooler

  haproxy-off:
    extends: {service: any}
    environment: {AGENTS_CA: /run/secrets/ca.crt}
    secrets: [ca.crt]
  haproxy-on: &haproxy
    extends: {service: haproxy-off}
    environment: {POOLERS: "yes"}
    ports: ["127.0.0.1:${KUMKI_POOLED_PORT:-5002}:5002"]
  haproxy-session: *haproxy
  haproxy-transaction: *haproxy
