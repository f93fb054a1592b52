# One of three Docker hosts, with the files that ./configure has written. README.md has the steps.
# The containers use the host's network, because the certificates and the access rules name the hosts' addresses.
x-service: &service
  image: ${KUMKI_IMAGE:-kumki}
  network_mode: host
  restart: unless-stopped
  logging:
    driver: json-file
    options: {max-size: 20m, max-file: "5"}

services:
  etcd:
    <<: *service
    image: ${KUMKI_TOOLS_IMAGE:-kumki-tools}
    # The group of "postgres" may read the key.
    user: etcd:999
    command: [bash, /opt/etcd.sh, /etc/default/etcd]
    environment:
      ETCDCTL_CACERT: /etc/kumki/tls/etcd-ca.crt
      ETCDCTL_CERT: /etc/kumki/tls/etcd.crt
      ETCDCTL_KEY: /etc/kumki/tls/etcd.key
    volumes:
      - etcd:/var/lib/etcd
      - /etc/kumki-host/opt:/opt:ro
      - /etc/kumki-host/etc/default:/etc/default:ro
      - /etc/kumki-host/etc/kumki/tls:/etc/kumki/tls:ro

  node:
    <<: *service
    stop_grace_period: 60s
    shm_size: 1g
    environment:
      PGBOUNCER_SIDECAR: localhost
      PGBACKREST_CONFIG: /etc/host/pgbackrest.conf
      # Docker keeps the log.
      POSTGRESQL_LOGGING_COLLECTOR: "off"
    volumes:
      - data:/var/lib/postgresql
      - poolers:/var/run/kumki-poolers
      - /etc/kumki-host/etc:/etc/host:ro
      - /etc/kumki-host/etc/kumki:/etc/kumki:ro
      - ${KUMKI_BACKUPS:-/mnt/backups}:${KUMKI_BACKUPS:-/mnt/backups}

  pooler:
    <<: *service
    command: [/opt/kumki/image/pooler-sidecar, localhost]
    healthcheck: {test: [CMD, test, -S, /var/run/kumki-poolers/localhost/primary/sidecar], interval: 10s}
    volumes:
      - poolers:/var/run/kumki-poolers
      - {type: tmpfs, target: /var/lib/postgresql}

volumes:
  etcd:
  data:
  poolers:
    driver_opts: {type: tmpfs, device: tmpfs}
