# Prometheus for the nodes of docker-compose.yml, from a container in the same network. Put alerts.yml beside this file.
# Keep the job's name: alerts.yml and grafana.json select by it. A node answers at a host name only if the name is in
# its kv.web.hosts; an IP address always works.
global:
  scrape_interval: 15s
  evaluation_interval: 15s

rule_files: [alerts.yml]

scrape_configs:
  - job_name: kvstore
    static_configs:
      - targets: ["n1:8080", "n2:8080", "n3:8080"]
