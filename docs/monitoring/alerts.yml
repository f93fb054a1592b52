# Alert rules for Prometheus ("promtool check rules alerts.yml"). Each action says what to check first.
# The label "namespace" keeps clusters with one name apart. Outside Kubernetes it may be missing.
groups:
  - name: kumki-verdict
    rules:
      - alert: KumkiCritical
        expr: max by (namespace, scope, check) (kumki_health_findings{level="critical"}) > 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.scope }}: the check {{ $labels.check }} has a critical finding"
          action: "kumkictl doctor names the cause and the remedy."
      - alert: KumkiWarning
        expr: max by (namespace, scope, check) (kumki_health_findings{level="warning", check!="sites"}) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.scope }}: the check {{ $labels.check }} has a warning"
          action: "kumkictl doctor names the cause and the remedy."
      - alert: KumkiWouldNotSurviveSiteLoss
        # a "no" without such a warning has another alert, or follows from local_only or prefer_local
        expr: |
          max by (namespace, scope) (kumki_health_answer{question="site_loss", answer="no"}) > 0
          and on (namespace, scope) kumki_health_findings{check="sites", level="warning"} > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.scope }} wouldn't survive the loss of one of its sites"
          action: "kumkictl doctor names the site and the remedy, and kumkictl rehearse --site shows the details."
      - alert: KumkiUnknown
        expr: max by (namespace, scope, check) (kumki_health_findings{level="unknown"}) > 0
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.scope }}: the check {{ $labels.check }} can't run"
          action: "kumkictl doctor names the cause and the remedy."
      - alert: KumkiTransactionIdsRunOut
        expr: kumki_health_transaction_id_age > 1.5e9 or kumki_health_multixact_id_age > 1.5e9
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.scope }} has used 70 % of its transaction IDs, and refuses writes when they run out"
          action: "kumkictl doctor names what keeps vacuum from freeing them."
      - alert: KumkiOldPreparedTransaction
        expr: kumki_health_prepared_transaction_seconds > 3600
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.scope }} has had a prepared transaction for over an hour"
          action: "Find it in pg_prepared_xacts, and end it with COMMIT PREPARED or ROLLBACK PREPARED."
      - alert: KumkiNoVerdict
        expr: patroni_primary == 1 unless on (namespace, scope, name) kumki_health_status
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.name }} leads, but reports no verdict on {{ $labels.scope }}"
          action: "It needs Kumki 0.4 or newer, and a scrape_interval below five minutes."
  - name: kumki-cluster
    rules:
      - alert: KumkiTwoPrimaries
        # each Citus group has a primary
        expr: |
          sum by (namespace, scope) (patroni_primary unless on (namespace, scope, name) kumki_citus_group) > 1
          or max by (namespace, scope) (kumki_multiple_primaries) > 1
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.scope }}: more than one member is a primary"
          action: "kumkictl list; stop the one that doesn't hold the leader key, and read its log before anything else."
      - alert: KumkiNoLeader
        expr: min by (namespace, scope) (patroni_cluster_unlocked) == 1
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.scope }}: no member holds the leader key, or none reaches etcd"
          action: "etcdctl endpoint health; kumkictl why shows what each member waits for."
      - alert: KumkiNoPrimary
        expr: max by (namespace, scope) (patroni_standby_leader == 1 or patroni_primary) == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.scope }}: no member takes writes"
          action: "kumkictl list; kumkictl why --all."
      - alert: KumkiMemberGone
        expr: up == 0 and on (namespace, instance) max_over_time(patroni_version[1d]) > 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} delivers no metrics"
          action: "Does the agent run there? systemctl status kumki."
      - alert: KumkiPaused
        expr: max by (namespace, scope) (patroni_is_paused) == 1
        for: 4h
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.scope }} has been in maintenance mode for hours: there is no automatic failover"
          action: "kumkictl resume, or silence this alert during the work."
      - alert: KumkiFailsafe
        expr: max by (namespace, scope) (patroni_failsafe_mode_is_active) == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.scope }} is running in failsafe mode because etcd is unreachable"
          action: "Bring etcd back. Until then the loss of any member stops the primary."
  - name: kumki-lease
    rules:
      - alert: KumkiLeaseShort
        expr: patroni_primary == 1 and on (namespace, scope, name) kumki_lease_left_seconds < 5
        for: 5s
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.name }} stops taking writes within seconds: its lease isn't renewed"
          action: "etcdctl endpoint health from that host."
      - alert: KumkiLeaseBudget
        expr: |
          histogram_quantile(0.05, sum by (namespace, scope, name, le) (rate(kumki_lease_budget_seconds_bucket[15m]))) < 8
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.name }} renews its lease late: a short outage of etcd would cost its leadership"
          action: "Compare kumki_store_request_seconds and kumki_event_loop_lag_seconds; etcd needs fast disks."
      - alert: KumkiLeaseNotRenewed
        expr: kumki_lease_renewal_age_seconds > 30
        for: 30s
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.name }} hasn't renewed its lease for half a minute"
          action: "The log of that member, which can't reach etcd."
      - alert: KumkiStoreSlow
        expr: |
          histogram_quantile(0.99, sum by (namespace, scope, name, le) (rate(kumki_store_request_seconds_bucket[10m]))) > 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "etcd takes more than a second to answer {{ $labels.name }}"
          action: "Disk latency (fsync) and network latency of the etcd members."
      - alert: KumkiStoreFailures
        expr: increase(kumki_store_failures_total[10m]) > 3
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.name }} got no answer from etcd several times"
          action: "etcdctl endpoint health from that host."
  - name: kumki-member
    rules:
      - alert: KumkiServerDown
        expr: patroni_postgres_running == 0 unless on (namespace, scope, name) kumki_clone_bytes
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "PostgreSQL isn't running on {{ $labels.name }}"
          action: "kumkictl why --all; the log of the agent says what it waits for."
      - alert: KumkiStandbyStandsStill
        expr: kumki_standby_stalled_seconds > 30
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.name }} receives and replays nothing although its leader is ahead"
          action: "pg_stat_wal_receiver on that member; the leader's log."
      - alert: KumkiStandbyLags
        expr: |
          max by (namespace, scope) (patroni_xlog_location unless on (namespace, scope, name) kumki_citus_group)
          - on (namespace, scope) group_right patroni_xlog_replayed_location > 1e9
          and on (namespace, scope, name) patroni_replica == 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.name }} is more than 1 GB behind"
          action: "Long queries on the standby, its disk, the network."
      - alert: KumkiSlotLost
        expr: kumki_slot_lost == 1
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.name }} can't serve logical slot {{ $labels.slot }}: its consumer misses changes"
          action: "docs/options/slots.md, \"A lost logical slot\"."
      - alert: KumkiSlotNotReady
        expr: kumki_slot_failover_ready == 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "a failover to {{ $labels.name }} would lose changes of logical slot {{ $labels.slot }}"
          action: "docs/options/slots.md."
      - alert: KumkiPendingRestart
        expr: patroni_pending_restart == 1
        for: 1d
        labels: {severity: info}
        annotations:
          summary: "{{ $labels.name }} needs a restart to apply changed parameters"
          action: "kumkictl restart {{ $labels.scope }} --pending."
      - alert: KumkiDiskFull
        expr: kumki_volume_full_in_seconds < 3600 or kumki_volume_free_bytes / kumki_volume_total_bytes < 0.05
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "volume {{ $labels.volume }} of {{ $labels.name }} will soon be full"
          action: "Slots that retain WAL, a failing archive_command, growing data."
      - alert: KumkiArchiverStuck
        expr: kumki_archiver_stuck == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.name }} can't archive WAL, so its WAL volume is filling up"
          action: "Look for failures of archive_command in PostgreSQL's log."
      - alert: KumkiArchiveBehind
        expr: kumki_archive_backlog_seconds > 60 unless kumki_archiver_stuck == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "the archive is {{ $value | humanizeDuration }} behind {{ $labels.name }}, so a restore can't reach later commits"
          action: "Speed up archive_command. kumkictl doctor names the options of pgBackRest."
      - alert: KumkiCitusUnhealthy
        expr: kumki_citus_groups_without_primary + kumki_citus_groups_unregistered + kumki_citus_problems > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.name }} reports an unhealthy Citus group, so distributed queries may fail"
          action: "GET /citus on that member names the group and the problem."
      - alert: KumkiCrashLoop
        expr: kumki_primary_crashes >= 2
        labels: {severity: critical}
        annotations:
          summary: "the primary {{ $labels.name }} crashes repeatedly"
          action: "Its PostgreSQL log."
      - alert: KumkiWatchdog
        expr: |
          kumki_watchdog_armed == 0 and on (namespace, scope, name) patroni_primary == 1
          and on (namespace, scope, name) max_over_time(kumki_watchdog_armed[7d]) == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "the watchdog of the primary {{ $labels.name }} isn't armed any more"
          action: "docs/options/watchdog.md."
  - name: kumki-agent
    rules:
      - alert: KumkiRestReopened
        expr: increase(kumki_rest_reopened_total[1h]) > 0
        labels: {severity: warning}
        annotations:
          summary: "the REST API of {{ $labels.name }} didn't answer itself and was restarted"
          action: "Its log; please report it."
      - alert: KumkiBackup
        expr: kumki_backup_failing == 1 or time() - kumki_backup_last_success_timestamp_seconds > 2 * 86400
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "backups of {{ $labels.scope }} fail, or the newest is older than two days"
          action: "The log of {{ $labels.name }} has the error of pgBackRest."
      - alert: KumkiDumps
        expr: kumki_dump_failing + kumki_dump_overdue + kumki_dump_nothing_matches > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "dumps on {{ $labels.name }} fail, are overdue, or match no database"
          action: "Run kumkictl doctor and kumkictl dump list."
      - alert: KumkiEndpointSlices
        expr: kumki_endpoint_slices_failing == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.name }} can't update the Services of {{ $labels.scope }}, so they may not follow a failover"
          action: "Its log has the answer of Kubernetes' API server."
      - alert: KumkiRestCrowded
        expr: increase(kumki_rest_connections_cut_total{reason=~"crowded|refused|pipelined"}[10m]) > 100
        labels: {severity: warning}
        annotations:
          summary: "too many connections to the REST API of {{ $labels.name }}"
          action: "Which clients connect? ss -tn state established '( sport = :8008 )'."
      - alert: KumkiLag
        expr: |
          histogram_quantile(0.99, sum by (namespace, scope, name, loop, le) (rate(kumki_event_loop_lag_seconds_bucket[10m]))) > 0.5
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.name }}: the thread of {{ $labels.loop }} is delayed; the host is short of CPU or memory"
          action: "Load, steal time, swap, kumki_jvm_gc_seconds_total."
      - alert: KumkiHeap
        expr: kumki_jvm_heap_used_bytes / kumki_jvm_heap_max_bytes > 0.95
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "the agent of {{ $labels.name }} is short of memory"
          action: "Please report it with the number of members and slots."
  - name: kumki-certificates
    rules:
      # The part of the lifetime keeps short-lived certificates quiet while their automatic renewal works.
      - alert: KumkiCertificateDue
        expr: |
          kumki_certificate_expiry_timestamp_seconds - time() < clamp_max(kumki_certificate_lifetime_seconds / 4, 30 * 86400)
            or (kumki_certificate_expiry_timestamp_seconds - time() < 2 * 86400 and kumki_certificate_lifetime_seconds >= 2 * 86400)
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.name }}: the certificate at {{ $labels.where }} ({{ $labels.use }}) has {{ $value | humanizeDuration }} left"
          action: "Renew it, as docs/tasks/tls.md describes."
      - alert: KumkiCertificateExpiring
        expr: kumki_certificate_expiry_timestamp_seconds - time() < clamp_max(kumki_certificate_lifetime_seconds / 10, 7 * 86400)
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.name }}: the certificate at {{ $labels.where }} ({{ $labels.use }}) is about to expire, or has expired"
          action: "Renew it now, as docs/tasks/tls.md describes. Without etcd, the primary stops."
      - alert: KumkiCertificateRefused
        expr: kumki_certificate_files_refused > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.name }} can't use some of its certificate files, so its next start may fail"
          action: "Its log names the file and the reason."
