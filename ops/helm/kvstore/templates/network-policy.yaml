{{- if .Values.networkPolicy.enabled }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "kvstore.name" . }}
spec:
  podSelector:
    matchLabels: {{ include "kvstore.labels" . }}
  ingress:
    - from:
        - podSelector: {}
    # Prometheus (prometheus.kubernetes.yml) may read the web port, and no other. Name its namespace here.
    - from:
        - namespaceSelector:
            matchLabels: {kubernetes.io/metadata.name: {{ quote .Values.monitoring.namespace }}}
      ports:
        - port: web
    {{- range .Values.networkPolicy.clientNamespaces }}
    - from:
        - namespaceSelector:
            matchLabels: {kubernetes.io/metadata.name: {{ quote . }}}
      ports:
        - port: clients
        - port: sentinel
    {{- end }}
{{- end }}
