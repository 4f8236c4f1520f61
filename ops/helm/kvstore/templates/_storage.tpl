{{/* The bytes of a quantity. The API server rewrites those that it stores, such as 1.5Gi to 1536Mi. */}}
{{- define "kvstore.bytes" -}}
{{- $factors := dict "" 1 "m" 0.001 "k" 1e3 "M" 1e6 "G" 1e9 "T" 1e12 "P" 1e15
  "Ki" 1024 "Mi" 1048576 "Gi" 1073741824 "Ti" 1099511627776 "Pi" 1125899906842624 }}
{{- mulf (regexFind "^[0-9.]+" .) (get $factors (regexFind "[A-Za-z]*$" .)) | ceil | int64 }}
{{- end }}

{{/* The disk with the default history, from docs/operations/sizing.md. Up to 1g it is 10Gi, which has room for most of
the history: `helm template` cannot look up the volumes of earlier releases, and must render the same by default. */}}
{{- define "kvstore.advisedVolume" -}}
{{- $data := int64 (include "kvstore.megabytes" .Values.memory) }}
{{- $megabytes := add 200 (mul 4 $data) (max 2048 (mul 8 $data)) }}
{{- ternary 10 (div (add $megabytes 1023) 1024) (le $data 1024) }}Gi
{{- end }}

{{/* The size in the claim template of a StatefulSet, which cannot change; empty if there is none yet. */}}
{{- define "kvstore.installedVolume" -}}
{{- range dig "spec" "volumeClaimTemplates" list (lookup "apps/v1" "StatefulSet" .root.Release.Namespace .name) }}
  {{- .spec.resources.requests.storage }}
{{- end }}
{{- end }}

{{/* The size of the volumes of the StatefulSet with that name. */}}
{{- define "kvstore.volume" -}}
{{- $installed := include "kvstore.installedVolume" . }}
{{- $chosen := .root.Values.storage.size }}
{{- if and $installed $chosen }}
  {{- if ne (include "kvstore.bytes" $installed) (include "kvstore.bytes" $chosen) }}
    {{- fail (print "storage.size is " $chosen ", but StatefulSet " .name " has volumes of " $installed
      ", and Kubernetes refuses to change that; see \"Volumes\" in docs/operations/kubernetes.md") }}
  {{- end }}
{{- end }}
{{- $chosen | default $installed | default (include "kvstore.advisedVolume" .root) }}
{{- end }}

{{/* A sentence if the data does not fit into the first group's volumes, which are the oldest; otherwise empty. */}}
{{- define "kvstore.volumeShortage" -}}
{{- $volume := include "kvstore.volume" (dict "root" . "name" (include "kvstore.name" .)) }}
{{- $fits := max 0 (div (sub (div (include "kvstore.bytes" $volume) 1048576) 200) 4) }}
{{- if lt $fits (int64 (include "kvstore.megabytes" .Values.memory)) -}}
memory is {{ .Values.memory }}, but only {{ $fits }}m of data fit into a volume of {{ $volume }}. Lower memory, or use
{{- print " volumes of " (include "kvstore.advisedVolume" .) "; see \"Volumes\" in docs/operations/kubernetes.md" }}
{{- end }}
{{- end }}
