# Unit tests of the capacity's alerts: promtool test rules tests/ops/capacity-alerts.yml
# The series are recorded from four real nodes, which were filled to 92 %. From the sixth minute on, clients wrote more.
# * memory: the defaults in 256 MiB
# * disk: a limit of 120m on a disk of 300 MiB
# * limit: a limit of 32m
# * cache: the same with allkeys-lru
rule_files: [../../ops/alerts.yml]

tests:
  - name: Each bound warns and then is critical, and a cache at its limit is silent
    interval: 1m
    input_series:
      - series: 'kvstore_capacity_info{job="kvstore", instance="memory", bound="memory", kv_node="n1"}'
        values: 1x8
      - series: 'kvstore_capacity_bytes{job="kvstore", instance="memory"}'
        values: 134217728x8
      - series: 'kvstore_capacity_used_bytes{job="kvstore", instance="memory"}'
        values: 123618816x5 134218496x2
      - series: 'kvstore_capacity_evicts{job="kvstore", instance="memory"}'
        values: 0x8
      - series: 'kvstore_capacity_full{job="kvstore", instance="memory"}'
        values: 0x5 1x2
      - series: 'kvstore_capacity_refusals_total{job="kvstore", instance="memory"}'
        values: 0x5 308 318 328
      - series: 'kvstore_capacity_info{job="kvstore", instance="disk", bound="disk", kv_node="n1"}'
        values: 1x8
      - series: 'kvstore_capacity_bytes{job="kvstore", instance="disk"}'
        values: 103458133 103457079x7
      - series: 'kvstore_capacity_used_bytes{job="kvstore", instance="disk"}'
        values: 95264000x5 103457120x2
      - series: 'kvstore_capacity_evicts{job="kvstore", instance="disk"}'
        values: 0x8
      - series: 'kvstore_capacity_full{job="kvstore", instance="disk"}'
        values: 0x5 1x2
      - series: 'kvstore_capacity_refusals_total{job="kvstore", instance="disk"}'
        values: 0x5 122 132 142
      - series: 'kvstore_capacity_info{job="kvstore", instance="limit", bound="limit", kv_node="n1"}'
        values: 1x8
      - series: 'kvstore_capacity_bytes{job="kvstore", instance="limit"}'
        values: 33554432x8
      - series: 'kvstore_capacity_used_bytes{job="kvstore", instance="limit"}'
        values: 30896384x5 33554624x2
      - series: 'kvstore_capacity_evicts{job="kvstore", instance="limit"}'
        values: 0x8
      - series: 'kvstore_capacity_full{job="kvstore", instance="limit"}'
        values: 0x5 1x2
      - series: 'kvstore_capacity_refusals_total{job="kvstore", instance="limit"}'
        values: 0x5 444 454 464
      - series: 'kvstore_capacity_info{job="kvstore", instance="cache", bound="limit", kv_node="n1"}'
        values: 1x8
      - series: 'kvstore_capacity_bytes{job="kvstore", instance="cache"}'
        values: 33554432x8
      - series: 'kvstore_capacity_used_bytes{job="kvstore", instance="cache"}'
        values: 30896384x5 32879872 32674848 32685248
      - series: 'kvstore_capacity_evicts{job="kvstore", instance="cache"}'
        values: 1x8
      - series: 'kvstore_capacity_full{job="kvstore", instance="cache"}'
        values: 0x8
      - series: 'kvstore_capacity_refusals_total{job="kvstore", instance="cache"}'
        values: 0x8
    alert_rule_test:
      - {alertname: KvStoreFull, eval_time: 5m, exp_alerts: []}
      - alertname: KvStoreDataNearLimit
        eval_time: 5m
        exp_alerts:
          - exp_labels: {severity: warning, job: kvstore, instance: memory, bound: memory, kv_node: n1}
            exp_annotations:
              summary: "The data of memory uses more than 90 % of its capacity, which the memory of n1 sets."
          - exp_labels: {severity: warning, job: kvstore, instance: disk, bound: disk, kv_node: n1}
            exp_annotations:
              summary: "The data of disk uses more than 90 % of its capacity, which the disk of n1 sets."
          - exp_labels: {severity: warning, job: kvstore, instance: limit, bound: limit, kv_node: n1}
            exp_annotations:
              summary: "The data of limit uses more than 90 % of its capacity, which the limit of n1 sets."
      - alertname: KvStoreFull
        eval_time: 7m
        exp_alerts:
          - exp_labels: {severity: critical, job: kvstore, instance: memory, bound: memory, kv_node: n1}
            exp_annotations:
              summary: "Writes at memory get OOM, because the data has reached what the memory of n1 allows."
          - exp_labels: {severity: critical, job: kvstore, instance: disk, bound: disk, kv_node: n1}
            exp_annotations:
              summary: "Writes at disk get OOM, because the data has reached what the disk of n1 allows."
          - exp_labels: {severity: critical, job: kvstore, instance: limit, bound: limit, kv_node: n1}
            exp_annotations:
              summary: "Writes at limit get OOM, because the data has reached what the limit of n1 allows."
