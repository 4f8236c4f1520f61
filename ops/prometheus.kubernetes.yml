# Prometheus for the pods of kubernetes.yml. Put alerts.yml beside this file. Prometheus needs permission to list and
# watch pods, and must run in their namespace or in one named monitoring (see the NetworkPolicy).
# Keep the job's name: alerts.yml and grafana.json select by it.
global:
  scrape_interval: 15s
  evaluation_interval: 15s

rule_files: [alerts.yml]

scrape_configs:
  - job_name: kvstore
    kubernetes_sd_configs:
      - role: pod
        selectors:
          - {role: pod, label: app=kvstore}
    relabel_configs:
      - source_labels: [__meta_kubernetes_pod_container_port_name]
        regex: web
        action: keep
      # A pod keeps its name across restarts, but not its address.
      - source_labels: [__meta_kubernetes_namespace, __meta_kubernetes_pod_name]
        separator: /
        target_label: instance
