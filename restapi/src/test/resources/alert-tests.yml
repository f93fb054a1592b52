# For "promtool test rules". All clusters have one name, and only production has problems.
rule_files: [../../../../docs/monitoring/alerts.yml]
tests:
  - interval: 1m
    input_series:
      - {series: 'patroni_primary{namespace="production",scope="shop",name="a"}', values: 0x40}
      - {series: 'patroni_cluster_unlocked{namespace="production",scope="shop",name="a"}', values: 1x40}
      - {series: 'kumki_health_findings{namespace="production",scope="shop",name="a",check="backups",level="critical"}', values: 1x40}
      - {series: 'kumki_health_findings{namespace="production",scope="shop",name="a",check="backups",level="warning"}', values: 1x40}
      - {series: 'kumki_health_findings{namespace="production",scope="shop",name="a",check="backups",level="unknown"}', values: 1x40}
      - {series: 'kumki_health_transaction_id_age{namespace="production",scope="shop",name="a"}', values: 1600000000x40}
      - {series: 'kumki_health_prepared_transaction_seconds{namespace="production",scope="shop",name="a"}', values: 3601x40}
      - {series: 'kumki_health_transaction_id_age{namespace="citus",scope="shop",name="a"}', values: 200000000x40}
      - {series: 'kumki_health_prepared_transaction_seconds{namespace="citus",scope="shop",name="a"}', values: 60x40}
      - {series: 'patroni_xlog_location{namespace="production",scope="shop",name="a"}', values: 2000000000x40}
      - {series: 'patroni_xlog_replayed_location{namespace="production",scope="shop",name="b"}', values: 1x40}
      - {series: 'patroni_replica{namespace="production",scope="shop",name="b"}', values: 1x40}
      - {series: 'patroni_primary{namespace="standby",scope="shop",name="a"}', values: 0x40}
      - {series: 'patroni_standby_leader{namespace="standby",scope="shop",name="a"}', values: 1x40}
      - {series: 'patroni_cluster_unlocked{namespace="standby",scope="shop",name="a"}', values: 0x40}
      - {series: 'patroni_xlog_replayed_location{namespace="standby",scope="shop",name="b"}', values: 1x40}
      - {series: 'patroni_replica{namespace="standby",scope="shop",name="b"}', values: 1x40}
      - {series: 'kumki_health_findings{namespace="standby",scope="shop",name="a",check="sync",level="note"}', values: 1x40}
      - {series: 'patroni_primary{namespace="citus",scope="shop",name="a"}', values: 1x40}
      - {series: 'kumki_citus_group{namespace="citus",scope="shop",name="a"}', values: 0x40}
      - {series: 'kumki_health_status{namespace="citus",scope="shop",name="a"}', values: 1x40}
      - {series: 'patroni_primary{namespace="citus",scope="shop",name="b"}', values: 1x40}
      - {series: 'kumki_citus_group{namespace="citus",scope="shop",name="b"}', values: 1x40}
      - {series: 'kumki_health_status{namespace="citus",scope="shop",name="b"}', values: 1x40}
    promql_expr_test:
      - expr: count by (namespace, alertname) (ALERTS{alertstate="firing"})
        eval_time: 35m
        exp_samples:
          - {labels: '{namespace="production",alertname="KumkiNoLeader"}', value: 1}
          - {labels: '{namespace="production",alertname="KumkiNoPrimary"}', value: 1}
          - {labels: '{namespace="production",alertname="KumkiCritical"}', value: 1}
          - {labels: '{namespace="production",alertname="KumkiWarning"}', value: 1}
          - {labels: '{namespace="production",alertname="KumkiUnknown"}', value: 1}
          - {labels: '{namespace="production",alertname="KumkiStandbyLags"}', value: 1}
          - {labels: '{namespace="production",alertname="KumkiTransactionIdsRunOut"}', value: 1}
          - {labels: '{namespace="production",alertname="KumkiOldPreparedTransaction"}', value: 1}
  - interval: 1m
    input_series:
      - {series: 'kumki_health_answer{namespace="production",scope="shop",name="a",question="site_loss",answer="no"}', values: 1x40}
      - {series: 'kumki_health_findings{namespace="production",scope="shop",name="a",check="sites",level="warning"}', values: 1x40}
      - {series: 'kumki_health_answer{namespace="local-only",scope="shop",name="a",question="site_loss",answer="no"}', values: 1x40}
      - {series: 'kumki_health_findings{namespace="local-only",scope="shop",name="a",check="sites",level="note"}', values: 1x40}
      - {series: 'kumki_health_answer{namespace="no-sites",scope="shop",name="a",question="site_loss",answer="off"}', values: 1x40}
    promql_expr_test:
      - expr: count by (namespace, alertname) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples: []
      - expr: count by (namespace, alertname) (ALERTS{alertstate="firing"})
        eval_time: 35m
        exp_samples:
          - {labels: '{namespace="production",alertname="KumkiWouldNotSurviveSiteLoss"}', value: 1}
