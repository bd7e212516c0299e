# Alerts for rldb: see docs/monitoring.md. Each cluster needs a job of its own, whose name begins with rldb.
groups:
  - name: rldb-availability
    rules:
      - alert: RldbNodeDown
        expr: up{job=~"rldb.*"} == 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: 'Prometheus cannot reach {{ $labels.instance }}. Replace the node if it will not return.'
      - alert: RldbMemberDown
        expr: max by (job) (rldb_members{health="down"}) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'Members of {{ $labels.job }} that are down: {{ $value }}. rldb status names them.'
      - alert: RldbSlotsWithoutMajority
        expr: min by (job) (rldb_slots_without_majority) > 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: '{{ $value }} slots of {{ $labels.job }} have no majority of their owners.'
      - alert: RldbSlotsFail
        expr: rldb_cluster_ok == 0 unless on (job) min by (job) (rldb_slots_without_majority) > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} reaches too few copies for commands on some slots. See its CLUSTER INFO.'
      - alert: RldbCommandsFail
        expr: sum by (job, instance) (rate(rldb_quorum_failures_total[2m])) > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: 'Commands at {{ $labels.instance }} keep failing, because too few nodes answer.'
  - name: rldb-copies
    rules:
      - alert: RldbCatchingUp
        expr: rldb_catching_up == 1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} does not catch up. rldb_catching_up_why in its CLUSTER INFO says why.'
      - alert: RldbHintsWait
        expr: rldb_hints > 0
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} has kept writes for another member for an hour.'
      - alert: RldbRepairStuck
        expr: rate(rldb_repair_records_stuck_total[15m]) > 0
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} cannot move some records to their owners. See its log.'
      - alert: RldbTombstonesPileUp
        expr: rldb_tombstones > rldb_tombstones offset 1d and increase(rldb_tombstones_reaped_total[1d]) == 0
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} has forgotten no deleted key for a day. CLUSTER FORGET members that will not return.'
  - name: rldb-machines
    rules:
      - alert: RldbDiskRefusesWrites
        expr: rldb_unwritable == 1 or sum without (code) (rate(rldb_error_replies_total{code="MISCONF"}[5m])) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: 'The disk of {{ $labels.instance }} is full or broken. Its log says which.'
      - alert: RldbDamagedData
        expr: rldb_engine_figure{name="bitcask_corrupt_entries"} > 0
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.instance }} has found damaged data. Stop it, and run rldb check.'
      - alert: RldbMemoryNearlyFull
        expr: rldb_memory_used_bytes > 0.9 * (rldb_memory_max_bytes > 0) unless rate(rldb_evicted_keys_total[1h]) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} is near maxmemory, where writes get -OOM unless keys are evicted.'
      - alert: RldbClockWrong
        expr: abs(rldb_clock_error_seconds) > 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'The clock of {{ $labels.instance }} differs from those of the other members.'
  - name: rldb-security
    rules:
      - alert: RldbCertificateExpiresSoon
        expr: rldb_tls_expiry_timestamp_seconds - time() < 14 * 86400
        labels: {severity: warning}
        annotations:
          summary: 'The {{ $labels.setting }} of {{ $labels.instance }} expires within 14 days.'
      - alert: RldbCertificateExpires
        expr: rldb_tls_expiry_timestamp_seconds - time() < 2 * 86400
        labels: {severity: critical}
        annotations:
          summary: 'The {{ $labels.setting }} of {{ $labels.instance }} expires within 2 days, or has expired.'
      - alert: RldbSecurityChangeUnfinished
        expr: rldb_security_changing == 1
        for: 1d
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} still accepts members with another secret, with none, or without TLS.'
  - name: rldb-backups
    rules:
      - alert: RldbBackupLate
        expr: time() - max by (job) (rldb_backup_last_success_timestamp_seconds) > 2 * max by (job) (rldb_backup_interval_seconds)
        for: 30m
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.job }} has no back-up from the last two intervals of its schedule.'
      - alert: RldbBackupFails
        expr: increase(rldb_backup_failures_total[1h]) > 0
        labels: {severity: warning}
        annotations:
          summary: 'A scheduled back-up at {{ $labels.instance }} has failed in the last hour. Its log says why.'
