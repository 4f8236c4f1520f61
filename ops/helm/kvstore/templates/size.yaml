# The counts are not in the pod template, so that changing them restarts no pod.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "kvstore.name" . }}-size
  labels: {{ include "kvstore.labels" . }}
data:
  KV__CONSISTENCY__VOTERS: "{{ .Values.nodes }}"
  # Set this to "0" once the database exists (docs/operations/discovery.md).
  KV__DISCOVERY__FOUNDERS: "{{ include "kvstore.founders" . }}"
  # Only the Helm chart reads these.
  groups: "{{ .Values.groups }}"
  layout: {{ .Values.layout }}
