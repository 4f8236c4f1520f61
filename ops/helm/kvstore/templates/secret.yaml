{{- if not .Values.secrets.existing }}
{{- $current := lookup "v1" "Secret" .Release.Namespace .Release.Name }}
apiVersion: v1
kind: Secret
metadata:
  name: {{ .Release.Name }}
  labels: {app: {{ .Release.Name }}}
  annotations:
    # Like the volumes, it outlives the release.
    helm.sh/resource-policy: keep
data:
  {{- range list "cluster" "clients" }}
  {{ . }}: {{ dig "data" . (randAlphaNum 48 | b64enc) $current | quote }}
  {{- end }}
{{- end }}
