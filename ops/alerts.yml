# Alerts for Prometheus. docs/operations/monitoring.md#failure-handbook gives the cause and the action for each.
# Several of them are seen by every node, and one notification is enough: group by alertname.
# KvStoreDown needs the scrape job to be named kvstore, as in prometheus.yml and prometheus.kubernetes.yml.
# The leader alerts assume one cluster for each job. If a job has several, add your cluster label to their "sum by".
groups:
  - name: kvstore
    rules:
      - alert: KvStoreDown
        # A pod that cannot be scheduled has no address, and so is no target.
        expr: up{job="kvstore"} == 0 or absent(up{job="kvstore"})
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: '{{ or $labels.instance "Every node" }} is down or cannot be scraped.'
      - alert: KvStoreLoadingForLong
        expr: kvstore_loading == 1 unless on (job, instance) kvstore_group_info{kv_group="spare"}
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has been loading for ten minutes, and its clients get LOADING."
      - alert: KvStoreWritesRefused
        expr: kvstore_writes_refused == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} refuses client writes; /health/ready says why."
      - alert: KvStoreReplicasMissing
        expr: kvstore_replicas_missing > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} runs no writes, because min-replicas-to-write lacks {{ $value }} peers."
      - alert: KvStoreReplyingAlone
        expr: kvstore_replying_alone == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} acknowledges writes without a copy on a second node."
      - alert: KvStoreMemberUnreachable
        expr: kvstore_members{state="unreachable"} > 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} can't reach {{ $value }} members, and the cluster has not removed them."
      - alert: KvStoreReplicaAway
        expr: kvstore_replica_away_seconds > 600
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.replica }} has been away for {{ $value | humanizeDuration }}."
      - alert: KvStoreReplicaForgotten
        expr: increase(kvstore_replicas_forgotten_total[1h]) > 0
        labels: {severity: warning}
        annotations:
          summary: "The voters have forgotten a replica that was absent or had lost its disk."
      - alert: KvStoreSplit
        expr: kvstore_clusters_outside > 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} sees another cluster of this database."
      - alert: KvStoreNoLeader
        expr: >-
          sum by (job, kv_group)
          (kvstore_is_leader * on (job, instance) group_left (kv_group) kvstore_group_info{kv_group!="spare"}) == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "No scraped node leads group {{ $labels.kv_group }}, so read-modify-write commands may be failing."
      - alert: KvStoreSeveralLeaders
        expr: >-
          sum by (job, kv_group)
          (kvstore_is_leader * on (job, instance) group_left (kv_group) kvstore_group_info{kv_group!="spare"}) > 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} nodes lead group {{ $labels.kv_group }}, so counters and locks are not atomic."
      - alert: KvStoreGroupDown
        expr: kvstore_groups_down > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} finds no serving node in {{ $value }} groups, and commands on their keys fail."
      - alert: KvStoreForeignSlotMap
        expr: kvstore_slot_map_foreign == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} sees a member with the slot map of another cluster."
      - alert: KvStoreRebalanceWaiting
        expr: max by (job) (kvstore_rebalance_waiting) == 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The rebalance has been waiting for a node for ten minutes; kv shards says for which."
      - alert: KvStoreRebalanceFailed
        expr: max by (job) (kvstore_rebalance_failed) == 1
        labels: {severity: warning}
        annotations:
          summary: "The last rebalance was given up; kv shards says why."
      - alert: KvStoreBehind
        expr: kvstore_peer_lag > 100000
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.peer }} is {{ $value }} writes behind {{ $labels.instance }}."
      - alert: KvStoreGaps
        expr: kvstore_origins_with_gaps > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has missed writes for ten minutes, and no peer has filled the gap."
      - alert: KvStoreWritesDiscarded
        expr: increase(kvstore_conflicts_total[1h]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has discarded acknowledged writes, because concurrent ones won."
      - alert: KvStoreManyConflicts
        expr: rate(kvstore_conflicts_total[15m]) > 1
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} sees {{ $value | humanize }} writes per second lost to conflicts."
      - alert: KvStoreDiverged
        expr: increase(kvstore_diverged_total[1h]) > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} found entries with the same version but different contents (a bug)."
      - alert: KvStoreMemoryErrors
        expr: increase(kvstore_memory_errors_total[1h]) > 0
        labels: {severity: critical}
        annotations:
          summary: "Memory corruption detected on {{ $labels.instance }}."
      - alert: KvStoreFileDamaged
        expr: kvstore_scrub_damaged > 0 or increase(kvstore_scrub_findings_total[1h]) > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} found a damaged data file."
      - alert: KvStoreColdValueDamaged
        expr: kvstore_cold_damaged > 0 or increase(kvstore_cold_read_failures_total[1h]) > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} could not read a cold value from its disk."
      - alert: KvStoreDataSetAside
        expr: kvstore_set_aside_backups > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has set data aside that may be missing from the database."
      - alert: KvStoreBackupOld
        expr: >-
          kvstore_backup_last_age_seconds > 2 * kvstore_backup_interval_seconds
          or (kvstore_backup_last_age_seconds < 0 and kvstore_backup_interval_seconds > 0)
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has no recent backup."
      - alert: KvStoreBackupFailing
        expr: kvstore_backup_failing > 0
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "The scheduled backups of {{ $labels.instance }} fail."
      - alert: KvStoreHistoryShort
        expr: kvstore_history_span_seconds and kvstore_history_shortened > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The history of {{ $labels.instance }} lacks space, and reaches back only {{ $value }} s."
      - alert: KvStoreArchiveFailing
        expr: kvstore_archive_failing > 0 or kvstore_archive_lag_seconds > 60
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "The archive of {{ $labels.instance }} fails or lags."
      - alert: KvStoreArchiveGap
        expr: kvstore_archive_gaps > 0
        labels: {severity: warning}
        annotations:
          summary: "The archive of {{ $labels.instance }} has a period that cannot be restored."
      - alert: KvStoreTwoDatabases
        expr: kvstore_other_database_nodes > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The cluster of {{ $labels.instance }} has two databases, and an operator has to choose one."
      - alert: KvStoreHistoriesDiverged
        expr: kvstore_diverged_history_nodes > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has found committed writes that the database has lost."
      - alert: KvStoreInternalErrors
        expr: increase(kvstore_internal_errors_total[15m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} answered commands with an internal error (a bug)."
      - alert: KvStoreDataNearLimit
        # A cache that evicts at its configured limit is meant to be full.
        expr: >
          (kvstore_capacity_used_bytes > 0.9 * kvstore_capacity_bytes and kvstore_capacity_bytes > 0)
          * on (job, instance) group_left (bound, kv_node) kvstore_capacity_info
          unless on (job, instance)
          (kvstore_capacity_info{bound="limit"} and on (job, instance) kvstore_capacity_evicts == 1)
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: >-
            The data of {{ $labels.instance }} uses more than 90 % of its capacity, which the {{ $labels.bound }}
            of {{ $labels.kv_node }} sets.
      - alert: KvStoreFull
        # Between refused writes, expiry and deletions may take the data just below its bound.
        expr: >
          kvstore_capacity_info and on (job, instance)
          (kvstore_capacity_full == 1 or increase(kvstore_capacity_refusals_total[1m]) > 0)
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: >-
            Writes at {{ $labels.instance }} get OOM, because the data has reached what the {{ $labels.bound }}
            of {{ $labels.kv_node }} allows.
      - alert: KvStoreClientsNearLimit
        expr: kvstore_clients > 0.9 * kvstore_clients_limit
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has {{ $value }} clients, more than 90 % of kv.gateway.max-clients."
      - alert: KvStoreSnapshotFails
        expr: increase(kvstore_snapshot_failures_total[1h]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} could not take a snapshot, so its log keeps growing."
      - alert: KvStoreDiskFault
        expr: kvstore_disk_fault == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The disk of {{ $labels.instance }} lacks room, hangs, or is much slower than its peers'."
      - alert: KvStorePeerLagging
        expr: count by (job, peer) (kvstore_peer_health{state="lagging", cause!="disk"}) > 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.peer }} answers its peers late, or loses messages."
      - alert: KvStoreSlowDisk
        expr: rate(kvstore_log_sync_time_seconds_total[10m]) > 0.1 * rate(kvstore_log_syncs_total[10m])
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Log fsync on {{ $labels.instance }} takes more than 100 ms on average."
      - alert: KvStoreSlowCommands
        expr: >-
          histogram_quantile(0.99, sum by (instance, command, le)
          (rate(kvstore_command_duration_seconds_bucket[10m]))) > 0.1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The p99 latency of {{ $labels.command }} on {{ $labels.instance }} is above 100 ms."
