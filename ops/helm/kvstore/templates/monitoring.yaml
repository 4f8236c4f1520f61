{{- $app := include "kvstore.name" . }}
{{- $key := include "kvstore.labelKey" . }}
{{- $labels := mergeOverwrite (dict $key $app) .Values.monitoring.labels | toJson }}
{{- if .Values.monitoring.podMonitor }}
---
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: {{ $app }}
  labels: {{ $labels }}
spec:
  selector:
    matchLabels: {{ include "kvstore.labels" . }}
  podMetricsEndpoints:
    - port: web
      path: /metrics
      relabelings:
        # The alerts and the dashboard select by this name.
        - {targetLabel: job, replacement: kvstore}
        # A pod keeps its name across restarts, but not its address.
        - sourceLabels: [__meta_kubernetes_namespace, __meta_kubernetes_pod_name]
          separator: /
          targetLabel: instance
{{- end }}
{{- with .Values.monitoring.rules }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ $app }}
  labels: {{ $labels }}
spec:
  groups: {{ (fromYaml .).groups | required "monitoring.rules has no groups; pass a file with --set-file" | toJson }}
{{- end }}
{{- with .Values.monitoring.dashboard }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $app }}-dashboard
  labels: {{ printf "{%s: %s, grafana_dashboard: \"1\"}" $key $app }}
data:
  kvstore.json: {{ mustFromJson . | toJson | toJson }}
{{- end }}
