{{- if not .Values.secrets.existing }}
{{- $current := lookup "v1" "Secret" .Release.Namespace (include "kvstore.name" .) }}
apiVersion: v1
kind: Secret
metadata:
  name: {{ include "kvstore.name" . }}
  labels: {{ include "kvstore.labels" . }}
  annotations:
    # Like the volumes, it outlives the release.
    helm.sh/resource-policy: keep
data:
  {{- range list "cluster" "clients" }}
  {{ . }}: {{ dig "data" . (randAlphaNum 48 | b64enc) $current | quote }}
  {{- end }}
{{- end }}
