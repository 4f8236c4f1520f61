{{- define "kvstore.image" -}}
{{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}
{{- end }}

{{- define "kvstore.secret" -}}
{{ .Values.secrets.existing | default (include "kvstore.name" .) }}
{{- end }}

{{/* A pod's DNS name is its own name, a dot, and this. */}}
{{- define "kvstore.domain" -}}
{{ include "kvstore.name" . }}-nodes.{{ .Release.Namespace }}.svc
{{- end }}

{{/* The options by which kv reaches the first pod, which stays at every size. */}}
{{- define "kvstore.kvOptions" -}}
--at {{ include "kvstore.name" . }}-0.{{ include "kvstore.domain" . }}:6100
{{- if and .Values.tls.secret .Values.tls.clients }} --tls --cacert /tls/ca.crt{{ end }}
{{- end }}

{{- define "kvstore.megabytes" -}}
{{ mul (regexFind "[0-9]+" .) (ternary 1024 1 (hasSuffix "g" .)) }}
{{- end }}

{{- define "kvstore.containerMemory" -}}
{{- $data := int64 (include "kvstore.megabytes" .Values.memory) }}
{{- $total := add $data (max $data 256) 1024 }}
{{- if .Values.resources.memory }}{{ .Values.resources.memory }}
{{- else if mod $total 1024 }}{{ $total }}Mi
{{- else }}{{ div $total 1024 }}Gi
{{- end }}
{{- end }}

{{/* A ready pod proves that a database exists. An upgrade alone does not: it may repair a failed installation. */}}
{{- define "kvstore.founders" -}}
{{- $size := lookup "v1" "ConfigMap" .Release.Namespace (print (include "kvstore.name" .) "-size") }}
{{- $set := lookup "apps/v1" "StatefulSet" .Release.Namespace (include "kvstore.name" .) }}
{{- if ne (toString .Values.founders) "auto" }}{{ .Values.founders }}
{{- else if or (dig "status" "readyReplicas" 0 $set) (eq (dig "data" "KV__DISCOVERY__FOUNDERS" "" $size) "0") }}0
{{- else }}{{ mul .Values.nodes .Values.groups }}
{{- end }}
{{- end }}

{{/* The fields that the pods of the nodes and of the hook share. */}}
{{- define "kvstore.pod" -}}
automountServiceAccountToken: false
securityContext:
  runAsNonRoot: true
  # The user of the image.
  runAsUser: 1654
  fsGroup: 1654
  seccompProfile: {type: RuntimeDefault}
{{- with .Values.image.pullSecrets }}
imagePullSecrets:
  {{- range . }}
  - name: {{ quote . }}
  {{- end }}
{{- end }}
{{- with .Values.priorityClassName }}
priorityClassName: {{ quote . }}
{{- end }}
{{- with .Values.nodeSelector }}
nodeSelector: {{ toJson . }}
{{- end }}
{{- with .Values.tolerations }}
tolerations: {{ toJson . }}
{{- end }}
{{- end }}

{{/* A pod's labels: the chart's own, and podLabels. */}}
{{- define "kvstore.podLabels" -}}
{{- if .root.Values.podLabels }}{{ merge (fromYaml .own) .root.Values.podLabels | toJson }}
{{- else }}{{ .own }}
{{- end }}
{{- end }}

{{/* With --reuse-values, a release from an older chart lacks this value. */}}
{{- define "kvstore.stopDelay" -}}
{{ ternary .Values.stopDelaySeconds 5 (hasKey .Values "stopDelaySeconds") | int }}
{{- end }}

{{/* The action `sleep` would need Kubernetes 1.30. Both images have the program. */}}
{{- define "kvstore.lifecycle" -}}
# Services still send new connections to a pod for a moment after its deletion, so delay its signal.
lifecycle:
  preStop:
    exec: {command: [sleep, "{{ include "kvstore.stopDelay" . }}"]}
{{- end }}

{{- define "kvstore.container" -}}
image: {{ include "kvstore.image" . }}
{{ include "kvstore.restrictions" . }}
{{- end }}

{{- define "kvstore.restrictions" -}}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
{{- end }}
