# Unit tests of ops/alerts.yml: promtool test rules tests/ops/alerts.yml
rule_files: [../../ops/alerts.yml]

tests:
  - name: The alerts on the archive name a lasting lag and a gap
    interval: 1m
    input_series:
      - {series: 'kvstore_archive_lag_seconds{instance="late"}', values: 0+60x6}
      - {series: 'kvstore_archive_lag_seconds{instance="none"}', values: -1x6}
      - {series: 'kvstore_archive_gaps{instance="late"}', values: 1x6}
    alert_rule_test:
      - alertname: KvStoreArchiveFailing
        eval_time: 5m
        exp_alerts:
          - exp_labels: {severity: warning, instance: late}
            exp_annotations: {summary: The archive of late fails or lags.}
      - alertname: KvStoreArchiveGap
        eval_time: 5m
        exp_alerts:
          - exp_labels: {severity: warning, instance: late}
            exp_annotations: {summary: The archive of late has a period that cannot be restored.}
  - name: One discarded write raises an alert
    interval: 1m
    input_series:
      - {series: 'kvstore_conflicts_total{instance="merged"}', values: 0 0 1 1}
      - {series: 'kvstore_conflicts_total{instance="calm"}', values: 5x3}
    alert_rule_test:
      - alertname: KvStoreWritesDiscarded
        eval_time: 3m
        exp_alerts:
          - exp_labels: {severity: warning, instance: merged}
            exp_annotations: {summary: "merged has discarded acknowledged writes, because concurrent ones won."}
  - name: The alert on the history names a node that lacks space, and not one that is new
    interval: 1m
    input_series:
      - {series: 'kvstore_history_span_seconds{instance="short"}', values: 40x8}
      - {series: 'kvstore_history_shortened{instance="short"}', values: 1x8}
      - {series: 'kvstore_history_span_seconds{instance="new"}', values: 0+60x8}
      - {series: 'kvstore_history_shortened{instance="new"}', values: 0x8}
    alert_rule_test:
      - alertname: KvStoreHistoryShort
        eval_time: 7m
        exp_alerts:
          - exp_labels: {severity: warning, instance: short}
            exp_annotations: {summary: "The history of short lacks space, and reaches back only 40 s."}
  - name: The alerts on backups name only nodes with a schedule that they do not keep
    interval: 1m
    input_series:
      - {series: 'kvstore_backup_interval_seconds{instance="recent"}', values: 3600x40}
      - {series: 'kvstore_backup_last_age_seconds{instance="recent"}', values: 4000x40}
      - {series: 'kvstore_backup_interval_seconds{instance="old"}', values: 3600x40}
      - {series: 'kvstore_backup_last_age_seconds{instance="old"}', values: 7300x40}
      - {series: 'kvstore_backup_interval_seconds{instance="never"}', values: 3600x40}
      - {series: 'kvstore_backup_last_age_seconds{instance="never"}', values: -1x40}
      - {series: 'kvstore_backup_interval_seconds{instance="unscheduled"}', values: 0x40}
      - {series: 'kvstore_backup_last_age_seconds{instance="unscheduled"}', values: -1x40}
      - {series: 'kvstore_backup_failing{instance="recent"}', values: 1 0x39}
      - {series: 'kvstore_backup_failing{instance="old"}', values: 1x40}
    alert_rule_test:
      - alertname: KvStoreBackupOld
        eval_time: 35m
        exp_alerts:
          - exp_labels: {severity: warning, instance: old}
            exp_annotations: {summary: old has no recent backup.}
          - exp_labels: {severity: warning, instance: never}
            exp_annotations: {summary: never has no recent backup.}
      - alertname: KvStoreBackupFailing
        eval_time: 35m
        exp_alerts:
          - exp_labels: {severity: warning, instance: old}
            exp_annotations: {summary: The scheduled backups of old fail.}

  - name: KvStoreDiskFault names a node whose fault lasts
    input_series:
      - {series: 'kvstore_disk_fault{instance="n1"}', values: 1x5}
      - {series: 'kvstore_disk_fault{instance="n2"}', values: 0 0 0 1 0}
    alert_rule_test:
      - alertname: KvStoreDiskFault
        eval_time: 3m
        exp_alerts:
          - exp_labels: {severity: critical, instance: n1}
            exp_annotations: {summary: "The disk of n1 lacks room, hangs, or is much slower than its peers'."}

  - name: KvStorePeerLagging names the node that several peers find lagging
    input_series:
      - {series: 'kvstore_peer_health{job="kv", instance="n2", peer="n1", state="lagging", cause="slow"}', values: 1x5}
      - {series: 'kvstore_peer_health{job="kv", instance="n3", peer="n1", state="lagging", cause="loss"}', values: 1x5}
      - {series: 'kvstore_peer_health{job="kv", instance="n1", peer="n2", state="lagging", cause="loss"}', values: 1x5}
      - {series: 'kvstore_peer_health{job="kv", instance="n3", peer="n2", state="healthy"}', values: 1x5}
    alert_rule_test:
      - alertname: KvStorePeerLagging
        eval_time: 3m
        exp_alerts:
          - exp_labels: {severity: warning, job: kv, peer: n1}
            exp_annotations: {summary: "n1 answers its peers late, or loses messages."}

  - name: KvStoreDown names a node that cannot be scraped, and no other
    input_series:
      - {series: 'up{job="kvstore", instance="n1"}', values: 1x5}
      - {series: 'up{job="kvstore", instance="n2"}', values: 0x5}
    alert_rule_test:
      - alertname: KvStoreDown
        eval_time: 3m
        exp_alerts:
          - exp_labels: {severity: critical, job: kvstore, instance: n2}
            exp_annotations: {summary: n2 is down or cannot be scraped.}

  - name: KvStoreDown fires when no pod has an address, so that there is no target
    input_series:
      - {series: 'up{job="other", instance="x"}', values: 1x5}
    alert_rule_test:
      - alertname: KvStoreDown
        eval_time: 3m
        exp_alerts:
          - exp_labels: {severity: critical, job: kvstore}
            exp_annotations: {summary: Every node is down or cannot be scraped.}
