{{/* The name of the objects. Up to 0.7.0 it was always the release's, and a StatefulSet cannot be renamed. So only the
values that 0.7.0 refused choose another: `fullnameOverride`, and `enabled` in a dependency. */}}
{{- define "kvstore.name" -}}
{{- $isDependency := contains "/charts/" .Template.BasePath }}
{{- if .Values.fullnameOverride }}{{ .Values.fullnameOverride }}
{{- else if and $isDependency (hasKey .Values "enabled") }}{{ .Release.Name }}-{{ .Chart.Name | kebabcase }}
{{- else }}{{ .Release.Name }}
{{- end }}
{{- end }}

{{/* The key by which the chart selects its pods. An application's pods may have the label `app` too, but a selector
cannot change, so objects with the release's name keep it. */}}
{{- define "kvstore.labelKey" -}}
{{ ternary "app" "kvstore/app" (eq (include "kvstore.name" .) .Release.Name) }}
{{- end }}

{{/* The label of all nodes, and of their objects. */}}
{{- define "kvstore.labels" -}}
{{ printf "{%s: %s}" (include "kvstore.labelKey" .) (include "kvstore.name" .) }}
{{- end }}
