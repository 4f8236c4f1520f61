# Unit tests of ops/alerts.yml: promtool test rules tests/ops/alerts.yml
rule_files: [../../ops/alerts.yml]

tests:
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
