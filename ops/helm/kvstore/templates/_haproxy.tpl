{{/* With --reuse-values, a release from an older chart lacks these defaults, which are those of values.yaml. */}}
{{- define "kvstore.leaderService" -}}
{{- $defaults := dict "image" "haproxy:3.0-alpine" "replicas" 2 "clusterDomain" "cluster.local" }}
{{- mergeOverwrite $defaults (.Values.leaderService | default dict) | toJson }}
{{- end }}

{{/* The configuration behind the leader's Service. It follows ops/haproxy.cfg, which explains the options. */}}
{{- define "kvstore.haproxy" -}}
{{- $domain := print (include "kvstore.domain" .) "." (include "kvstore.leaderService" . | fromJson).clusterDomain }}
{{- $name := include "kvstore.name" . }}
{{- $pods := list }}
{{- range $group := until (int .Values.groups) }}
  {{- range $node := until (int $.Values.nodes) }}
    {{- if or (eq $group 0) (eq $.Values.layout "spares") }}
      {{- $pods = append $pods (print $name "-" (len $pods)) }}
    {{- else }}
      {{- $pods = append $pods (print $name "-g" (add1 $group) "-" $node) }}
    {{- end }}
  {{- end }}
{{- end -}}
global
  maxconn 8000
  # Otherwise it starts a thread for each core of the machine.
  nbthread 2

resolvers system
  parse-resolv-conf

defaults
  mode tcp
  timeout connect 2s
  retries 3
  option redispatch 1
  timeout client 1h
  timeout server 1h
  # A pod that does not exist yet has no address.
  default-server resolvers system init-addr none

frontend clients
  bind :6379
  default_backend nodes

frontend health
  mode http
  bind :8404
  monitor-uri /ready
  monitor fail if { nbsrv(nodes) eq 0 }

backend nodes
  balance leastconn
  {{- if gt (int .Values.groups) 1 }}
  # The search for a leader begins at a random pod, which spreads the connections over the groups.
  tcp-request content set-var(sess.first) rand({{ len $pods }})
  {{- range $index, $pod := $pods }}
  use-server {{ $pod }} if { srv_is_up(leader/{{ $pod }}) } { var(sess.first) -m int le {{ $index }} }
  {{- end }}
  {{- end }}
  {{- range $pods }}
  use-server {{ . }} if { srv_is_up(leader/{{ . }}) }
  {{- end }}
  option httpchk
  http-check send meth GET uri /health/ready ver HTTP/1.1 hdr Host localhost
  http-check expect status 200
  default-server port 8080 check inter 1s fall 2 rise 1 on-marked-down shutdown-sessions
  {{- range $pods }}
  server {{ . }} {{ . }}.{{ $domain }}:6100
  {{- end }}

backend leader
  option httpchk
  http-check send meth GET uri /health/leader ver HTTP/1.1 hdr Host localhost
  http-check expect status 200
  default-server port 8080 check inter 1s fall 1 rise 1
  {{- range $pods }}
  server {{ . }} {{ . }}.{{ $domain }}:6100
  {{- end }}
{{- end }}
