# promtool test rules alerts_test.yml
#
# Each alert is quiet at first, and then fires. The series that its expectation leaves out must stay quiet.
rule_files: [alerts.yml]
evaluation_interval: 1m
tests:
  - name: RldbNodeDown
    interval: 1m
    input_series:
      - {series: 'up{job="rldb",instance="a"}', values: 0x10}
      - {series: 'up{job="rldb",instance="b"}', values: 1x10}
      - {series: 'up{job="other",instance="c"}', values: 0x10}
    alert_rule_test:
      - {alertname: RldbNodeDown, eval_time: 30s, exp_alerts: []}
      - alertname: RldbNodeDown
        eval_time: 2m
        exp_alerts:
          - exp_labels: {severity: warning, job: rldb, instance: a}
            exp_annotations: {summary: 'Prometheus cannot reach a. Replace the node if it will not return.'}
  - name: RldbMemberDown
    interval: 1m
    input_series:
      - {series: 'rldb_members{job="rldb",instance="a",health="down"}', values: 1x10}
      - {series: 'rldb_members{job="rldb",instance="b",health="down"}', values: 0x10}
      - {series: 'rldb_members{job="rldb",instance="b",health="alive"}', values: 2x10}
      - {series: 'rldb_members{job="rldb-other",instance="c",health="down"}', values: 0x10}
    alert_rule_test:
      - {alertname: RldbMemberDown, eval_time: 4m, exp_alerts: []}
      - alertname: RldbMemberDown
        eval_time: 6m
        exp_alerts:
          - exp_labels: {severity: warning, job: rldb}
            exp_annotations: {summary: 'Members of rldb that are down: 1. rldb status names them.'}
  - name: RldbSlotsWithoutMajority
    interval: 1m
    input_series:
      - {series: 'rldb_slots_without_majority{job="rldb",instance="a"}', values: 16384x10}
      - {series: 'rldb_slots_without_majority{job="rldb",instance="b"}', values: 0 0 0 0 5000x6}
    alert_rule_test:
      - {alertname: RldbSlotsWithoutMajority, eval_time: 3m, exp_alerts: []}
      - alertname: RldbSlotsWithoutMajority
        eval_time: 6m
        exp_alerts:
          - exp_labels: {severity: critical, job: rldb}
            exp_annotations: {summary: '5000 slots of rldb have no majority of their owners.'}
  - name: RldbSlotsFail
    interval: 1m
    input_series:
      - {series: 'rldb_cluster_ok{job="rldb",instance="a"}', values: 0x10}
      - {series: 'rldb_cluster_ok{job="rldb",instance="b"}', values: 1x10}
      - {series: 'rldb_slots_without_majority{job="rldb",instance="a"}', values: 16384x10}
      - {series: 'rldb_slots_without_majority{job="rldb",instance="b"}', values: 0x10}
      - {series: 'rldb_cluster_ok{job="rldb-other",instance="c"}', values: 0x10}
      - {series: 'rldb_slots_without_majority{job="rldb-other",instance="c"}', values: 5x10}
    alert_rule_test:
      - {alertname: RldbSlotsFail, eval_time: 30s, exp_alerts: []}
      - alertname: RldbSlotsFail
        eval_time: 2m
        exp_alerts:
          - exp_labels: {severity: warning, job: rldb, instance: a}
            exp_annotations: {summary: 'a reaches too few copies for commands on some slots. See its CLUSTER INFO.'}
  - name: RldbCommandsFail
    interval: 1m
    input_series:
      - {series: 'rldb_quorum_failures_total{job="rldb",instance="a",code="NOQUORUM"}', values: 0+5x10}
      - {series: 'rldb_quorum_failures_total{job="rldb",instance="b",code="NOQUORUM"}', values: 0 0 0 0 0 9x5}
    alert_rule_test:
      - {alertname: RldbCommandsFail, eval_time: 4m, exp_alerts: []}
      - alertname: RldbCommandsFail
        eval_time: 8m
        exp_alerts:
          - exp_labels: {severity: critical, job: rldb, instance: a}
            exp_annotations: {summary: 'Commands at a keep failing, because too few nodes answer.'}
  - name: RldbCatchingUp
    interval: 1m
    input_series:
      - {series: 'rldb_catching_up{job="rldb",instance="a"}', values: 1x20}
      - {series: 'rldb_catching_up{job="rldb",instance="b"}', values: 1x9 0x10}
    alert_rule_test:
      - {alertname: RldbCatchingUp, eval_time: 14m, exp_alerts: []}
      - alertname: RldbCatchingUp
        eval_time: 16m
        exp_alerts:
          - exp_labels: {severity: warning, job: rldb, instance: a}
            exp_annotations: {summary: 'a does not catch up. rldb_catching_up_why in its CLUSTER INFO says why.'}
  - name: RldbHintsWait
    interval: 1m
    input_series:
      - {series: 'rldb_hints{job="rldb",instance="a"}', values: 7x70}
      - {series: 'rldb_hints{job="rldb",instance="b"}', values: 7x30 0x39}
    alert_rule_test:
      - {alertname: RldbHintsWait, eval_time: 59m, exp_alerts: []}
      - alertname: RldbHintsWait
        eval_time: 61m
        exp_alerts:
          - exp_labels: {severity: warning, job: rldb, instance: a}
            exp_annotations: {summary: 'a has kept writes for another member for an hour.'}
  - name: RldbRepairStuck
    interval: 1m
    input_series:
      - {series: 'rldb_repair_records_stuck_total{job="rldb",instance="a"}', values: 0+1x40}
      - {series: 'rldb_repair_records_stuck_total{job="rldb",instance="b"}', values: 0 3x39}
    alert_rule_test:
      - {alertname: RldbRepairStuck, eval_time: 20m, exp_alerts: []}
      - alertname: RldbRepairStuck
        eval_time: 35m
        exp_alerts:
          - exp_labels: {severity: warning, job: rldb, instance: a}
            exp_annotations: {summary: 'a cannot move some records to their owners. See its log.'}
  - name: RldbTombstonesPileUp
    interval: 1m
    input_series:
      - {series: 'rldb_tombstones{job="rldb",instance="a"}', values: 0+1x1600}
      - {series: 'rldb_tombstones_reaped_total{job="rldb",instance="a"}', values: 5x1600}
      - {series: 'rldb_tombstones{job="rldb",instance="b"}', values: 0+1x1600}
      - {series: 'rldb_tombstones_reaped_total{job="rldb",instance="b"}', values: 0+1x1600}
    alert_rule_test:
      - {alertname: RldbTombstonesPileUp, eval_time: 23h, exp_alerts: []}
      - alertname: RldbTombstonesPileUp
        eval_time: 26h
        exp_alerts:
          - exp_labels: {severity: warning, job: rldb, instance: a}
            exp_annotations: {summary: 'a has forgotten no deleted key for a day. CLUSTER FORGET members that will not return.'}
  - name: RldbDiskRefusesWrites
    interval: 1m
    input_series:
      - {series: 'rldb_unwritable{job="rldb",instance="a"}', values: 0 0 1x8}
      - {series: 'rldb_unwritable{job="rldb",instance="b"}', values: 0x10}
      - {series: 'rldb_error_replies_total{job="rldb",instance="b",code="ERR"}', values: 0+9x10}
      - {series: 'rldb_error_replies_total{job="rldb",instance="z",code="MISCONF"}', values: 0 0 1+9x8}
    alert_rule_test:
      - {alertname: RldbDiskRefusesWrites, eval_time: 1m, exp_alerts: []}
      - alertname: RldbDiskRefusesWrites
        eval_time: 5m
        exp_alerts:
          - exp_labels: {severity: critical, job: rldb, instance: a}
            exp_annotations: {summary: 'The disk of a is full or broken. Its log says which.'}
          - exp_labels: {severity: critical, job: rldb, instance: z}
            exp_annotations: {summary: 'The disk of z is full or broken. Its log says which.'}
  - name: RldbDamagedData
    interval: 1m
    input_series:
      - {series: 'rldb_engine_figure{job="rldb",instance="a",name="bitcask_corrupt_entries"}', values: 0 0 1x8}
      - {series: 'rldb_engine_figure{job="rldb",instance="a",name="bitcask_segments"}', values: 4x10}
    alert_rule_test:
      - {alertname: RldbDamagedData, eval_time: 1m, exp_alerts: []}
      - alertname: RldbDamagedData
        eval_time: 3m
        exp_alerts:
          - exp_labels: {severity: critical, job: rldb, instance: a, name: bitcask_corrupt_entries}
            exp_annotations: {summary: 'a has found damaged data. Stop it, and run rldb check.'}
  - name: RldbMemoryNearlyFull
    interval: 1m
    input_series:
      - {series: 'rldb_memory_used_bytes{job="rldb",instance="a"}', values: 95x10}
      - {series: 'rldb_memory_max_bytes{job="rldb",instance="a"}', values: 100x10}
      - {series: 'rldb_evicted_keys_total{job="rldb",instance="a"}', values: 0x10}
      - {series: 'rldb_memory_used_bytes{job="rldb",instance="b"}', values: 80x10}
      - {series: 'rldb_memory_max_bytes{job="rldb",instance="b"}', values: 100x10}
      - {series: 'rldb_evicted_keys_total{job="rldb",instance="b"}', values: 0x10}
      - {series: 'rldb_memory_used_bytes{job="rldb",instance="unlimited"}', values: 95x10}
      - {series: 'rldb_memory_max_bytes{job="rldb",instance="unlimited"}', values: 0x10}
      - {series: 'rldb_evicted_keys_total{job="rldb",instance="unlimited"}', values: 0x10}
      - {series: 'rldb_memory_used_bytes{job="rldb",instance="cache"}', values: 99x10}
      - {series: 'rldb_memory_max_bytes{job="rldb",instance="cache"}', values: 100x10}
      - {series: 'rldb_evicted_keys_total{job="rldb",instance="cache"}', values: 0+9x10}
    alert_rule_test:
      - {alertname: RldbMemoryNearlyFull, eval_time: 4m, exp_alerts: []}
      - alertname: RldbMemoryNearlyFull
        eval_time: 6m
        exp_alerts:
          - exp_labels: {severity: warning, job: rldb, instance: a}
            exp_annotations: {summary: 'a is near maxmemory, where writes get -OOM unless keys are evicted.'}
  - name: RldbClockWrong
    interval: 1m
    input_series:
      - {series: 'rldb_clock_error_seconds{job="rldb",instance="a"}', values: -3+0x10}
      - {series: 'rldb_clock_error_seconds{job="rldb",instance="b"}', values: 0.2x10}
    alert_rule_test:
      - {alertname: RldbClockWrong, eval_time: 4m, exp_alerts: []}
      - alertname: RldbClockWrong
        eval_time: 6m
        exp_alerts:
          - exp_labels: {severity: warning, job: rldb, instance: a}
            exp_annotations: {summary: 'The clock of a differs from those of the other members.'}
  - name: RldbCertificateExpiresSoon
    interval: 1m
    input_series:
      - {series: 'rldb_tls_expiry_timestamp_seconds{job="rldb",instance="a",setting="tls-cert"}', values: 1209900x10}
      - {series: 'rldb_tls_expiry_timestamp_seconds{job="rldb",instance="a",setting="tls-ca"}', values: 9000000x10}
    alert_rule_test:
      - {alertname: RldbCertificateExpiresSoon, eval_time: 4m, exp_alerts: []}
      - alertname: RldbCertificateExpiresSoon
        eval_time: 6m
        exp_alerts:
          - exp_labels: {severity: warning, job: rldb, instance: a, setting: tls-cert}
            exp_annotations: {summary: 'The tls-cert of a expires within 14 days.'}
  - name: RldbCertificateExpires
    interval: 1m
    input_series:
      - {series: 'rldb_tls_expiry_timestamp_seconds{job="rldb",instance="a",setting="tls-cert"}', values: 173100x10}
      - {series: 'rldb_tls_expiry_timestamp_seconds{job="rldb",instance="b",setting="tls-cert"}', values: 1000000x10}
    alert_rule_test:
      - {alertname: RldbCertificateExpires, eval_time: 4m, exp_alerts: []}
      - alertname: RldbCertificateExpires
        eval_time: 6m
        exp_alerts:
          - exp_labels: {severity: critical, job: rldb, instance: a, setting: tls-cert}
            exp_annotations: {summary: 'The tls-cert of a expires within 2 days, or has expired.'}
  - name: RldbSecurityChangeUnfinished
    interval: 1m
    input_series:
      - {series: 'rldb_security_changing{job="rldb",instance="a"}', values: 1x1500}
      - {series: 'rldb_security_changing{job="rldb",instance="b"}', values: 1x60 0x1439}
    alert_rule_test:
      - {alertname: RldbSecurityChangeUnfinished, eval_time: 23h, exp_alerts: []}
      - alertname: RldbSecurityChangeUnfinished
        eval_time: 25h
        exp_alerts:
          - exp_labels: {severity: warning, job: rldb, instance: a}
            exp_annotations: {summary: 'a still accepts members with another secret, with none, or without TLS.'}
  - name: RldbBackupLate
    interval: 1m
    input_series:
      - {series: 'rldb_backup_last_success_timestamp_seconds{job="rldb",instance="a"}', values: 600x200}
      - {series: 'rldb_backup_last_success_timestamp_seconds{job="rldb",instance="b"}', values: 0x200}
      - {series: 'rldb_backup_interval_seconds{job="rldb",instance="a"}', values: 3600x200}
      - {series: 'rldb_backup_interval_seconds{job="rldb",instance="b"}', values: 3600x200}
      - {series: 'rldb_backup_last_success_timestamp_seconds{job="rldb-other",instance="c"}', values: 0+60x200}
      - {series: 'rldb_backup_interval_seconds{job="rldb-other",instance="c"}', values: 3600x200}
    alert_rule_test:
      - {alertname: RldbBackupLate, eval_time: 155m, exp_alerts: []}
      - alertname: RldbBackupLate
        eval_time: 165m
        exp_alerts:
          - exp_labels: {severity: critical, job: rldb}
            exp_annotations: {summary: 'rldb has no back-up from the last two intervals of its schedule.'}
  - name: RldbBackupFails
    interval: 1m
    input_series:
      - {series: 'rldb_backup_failures_total{job="rldb",instance="a"}', values: 0x4 1x5}
      - {series: 'rldb_backup_failures_total{job="rldb",instance="b"}', values: 2x10}
    alert_rule_test:
      - {alertname: RldbBackupFails, eval_time: 4m, exp_alerts: []}
      - alertname: RldbBackupFails
        eval_time: 6m
        exp_alerts:
          - exp_labels: {severity: warning, job: rldb, instance: a}
            exp_annotations: {summary: 'A scheduled back-up at a has failed in the last hour. Its log says why.'}
