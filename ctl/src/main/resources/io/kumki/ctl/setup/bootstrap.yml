# Used only when the cluster is created. Later, change the settings of "dcs" with "kumkictl edit-config".
bootstrap:
  dcs:
    ttl: 30
    loop_wait: 10
    retry_timeout: 10
    maximum_lag_on_failover: 1048576
    # An automatic failover loses no acknowledged commit.
    synchronous_mode: on
{{shared}}
{{source}}
