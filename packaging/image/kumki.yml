# The image's own configuration: variables override it (docs/start/container.md).
# Mount another file here to replace it.
restapi:
  listen: 0.0.0.0:8008
bootstrap:
  dcs:
    ttl: 30
    loop_wait: 10
    retry_timeout: 10
    maximum_lag_on_failover: 1048576
    postgresql:
      use_pg_rewind: true
  initdb:
    - encoding: UTF8
    - locale: C.UTF-8
    - data-checksums
postgresql:
  listen: 0.0.0.0:5432
  data_dir: /var/lib/postgresql/data
  pgpass: /var/lib/postgresql/.pgpass
  authentication:
    superuser:
      username: postgres
    replication:
      username: replicator
  # While these three lines are unchanged, the agent adapts them to the access variables.
  pg_hba:
    - local all all peer
    - host all all all scram-sha-256
    - host replication all all scram-sha-256
