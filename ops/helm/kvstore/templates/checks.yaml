{{- /* Refusals that the schema cannot express or explain. This file renders no object. */}}
{{- $name := include "kvstore.name" . }}
{{- if not (regexMatch "^[a-z][-a-z0-9]{0,46}$" $name) }}
  {{- fail (print "the name " $name " is part of DNS labels: use a letter, then up to 46 letters, digits or hyphens, "
    "as the release's name or as fullnameOverride") }}
{{- end }}

{{- range list (include "kvstore.labelKey" .) "group" }}
  {{- if hasKey ($.Values.podLabels | default dict) . }}
    {{- fail (printf "the chart selects its pods by the label %s; remove it from podLabels" .) }}
  {{- end }}
{{- end }}

{{- if gt (mul .Values.nodes .Values.groups) 128 }}
  {{- fail "discovery finds at most 128 pods; lower nodes or groups" }}
{{- end }}

{{- with .Values.valuesInMemory }}
  {{- if ge (int64 (include "kvstore.megabytes" .)) (int64 (include "kvstore.megabytes" $.Values.memory)) }}
    {{- fail "valuesInMemory is a part of memory, which also has the keys; lower it, or raise memory" }}
  {{- end }}
{{- end }}

{{- range list "kv.node.name" "kv.group" "kv.replication-factor" "kv.consistency.voters" "kv.consistency.level"
  "kv.discovery.name" "kv.discovery.founders" "kv.limits.memory" "kv.data-folder" "kv.durability" "kv.gateway.port"
  "kv.web.port" "kv.web.enabled" "kv.clients.password" "kv.cluster.secret" "kv.limits.values-in-memory"
  "kv.consistency.wait-for-copy" }}
  {{- if hasKey $.Values.settings . }}
    {{- fail (printf "the chart controls %s; remove it from settings, and see values.yaml" .) }}
  {{- end }}
{{- end }}

{{- $forIPv6 := list "AKKA__REMOTE__DOT_NETTY__TCP__HOSTNAME" "KV__GATEWAY__HOST" "KV__WEB__HOST" }}
{{- range .Values.env }}
  {{- if and (regexMatch "^(?i)(KV|AKKA)__" .name) (not (has .name $forIPv6)) }}
    {{- fail (printf "%s in env could override the chart; use settings, or envFrom for a secret" .name) }}
  {{- end }}
{{- end }}

{{- /* Under another name, Helm would replace the nodes with empty ones. A release may have this chart several times,
and the StatefulSets of 0.7.0 do not say which one made them. */}}
{{- $sets := (lookup "apps/v1" "StatefulSet" .Release.Namespace "").items }}
{{- $chart := dir .Template.BasePath }}
{{- range $sets }}
  {{- $notes := .metadata.annotations | default dict }}
  {{- $installed := dig "spec" "serviceName" "" . | trimSuffix "-nodes" }}
  {{- $isOfRelease := eq (get $notes "meta.helm.sh/release-name") $.Release.Name }}
  {{- $isOfOldChart := and (not (hasKey $notes "kvstore/chart")) (eq $installed $.Release.Name)
    (eq (first .spec.template.spec.containers).name "kvstore") }}
  {{- if and $isOfRelease (or $isOfOldChart (eq (get $notes "kvstore/chart") $chart)) (ne $installed $name) }}
    {{- fail (print "the nodes are named " $installed ", and would be replaced by empty ones named " $name
      "; set fullnameOverride=" $installed) }}
  {{- end }}
{{- end }}

{{- /* The hook retires only the nodes that the ConfigMap counts. */}}
{{- $size := lookup "v1" "ConfigMap" .Release.Namespace (print $name "-size") }}
{{- $counted := ternary (dig "data" "KV__CONSISTENCY__VOTERS" 0 $size) 0 .Release.IsUpgrade }}
{{- $known := max .Values.nodes $counted }}
{{- if eq .Values.layout "spares" }}
  {{- $known = max (mul .Values.nodes .Values.groups) (mul $counted (dig "data" "groups" 0 $size)) }}
{{- end }}
{{- range $sets }}
  {{- if and (eq (dig "spec" "serviceName" "" .) (print $name "-nodes")) (gt (int64 .spec.replicas) $known) }}
    {{- fail (print "StatefulSet " .metadata.name " was scaled to " .spec.replicas " pods outside Helm, and some "
      "would be deleted without being retired; first set nodes, groups and layout to what is running") }}
  {{- end }}
{{- end }}
