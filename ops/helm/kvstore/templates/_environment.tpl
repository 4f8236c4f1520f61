{{/* The variables that all groups share. */}}
{{- define "kvstore.environment" -}}
{{- $secret := include "kvstore.secret" . -}}
- name: KV__NODE__NAME
  valueFrom:
    fieldRef: {fieldPath: metadata.name}
# An IPv6 address needs three more variables (docs/operations/discovery.md).
- name: AKKA__REMOTE__DOT_NETTY__TCP__PUBLIC_HOSTNAME
  valueFrom:
    fieldRef: {fieldPath: status.podIP}
# Empty unless your cluster copies this label from nodes to pods.
- name: KV__ZONE
  valueFrom:
    fieldRef: {fieldPath: "metadata.labels['topology.kubernetes.io/zone']"}
- name: KV__DISCOVERY__NAME
  value: {{ include "kvstore.name" . }}-nodes
- name: KV__CLUSTER__SECRET
  valueFrom:
    secretKeyRef: {name: {{ $secret }}, key: cluster}
- name: KV__CLUSTER__ACCEPTED_SECRET
  valueFrom:
    secretKeyRef: {name: {{ $secret }}, key: accepted, optional: true}
- name: KV__CLIENTS__PASSWORD
  valueFrom:
    secretKeyRef: {name: {{ $secret }}, key: clients}
# For /app/kv under kubectl exec.
- name: REDISCLI_AUTH
  value: $(KV__CLIENTS__PASSWORD)
# Sentinel clients need "20000" (docs/guide/clients.md).
- name: KV__GATEWAY__SENTINEL_OFFSET
  value: "{{ ternary 20000 0 .Values.sentinel }}"
- name: KV__CONSISTENCY__LEVEL
  value: {{ .Values.level }}
{{- if kindIs "bool" .Values.waitForCopy }}
- name: KV__CONSISTENCY__WAIT_FOR_COPY
  value: {{ ternary "on" "off" .Values.waitForCopy | quote }}
{{- end }}
- name: KV__REBALANCE__AUTO
  value: "on"
- name: KV__LIMITS__MEMORY
  value: {{ .Values.memory }}
{{- with .Values.valuesInMemory }}
- name: KV__LIMITS__VALUES_IN_MEMORY
  value: {{ . }}
{{- end }}
- name: KV__LIMITS__INPUT
  value: 128m
{{- if and .Values.tls.secret .Values.tls.clients }}
- name: KV__GATEWAY__TLS__CERTIFICATE_PATH
  value: /tls/tls.crt
- name: KV__GATEWAY__TLS__KEY_PATH
  value: /tls/tls.key
# A certificate cannot name the addresses of future pods.
- name: KV__GATEWAY__ADVERTISED_HOST
  value: $(KV__NODE__NAME).{{ include "kvstore.domain" . }}
{{- end }}
{{- if and .Values.tls.secret .Values.tls.nodes }}
- name: AKKA__REMOTE__DOT_NETTY__TCP__ENABLE_SSL
  value: "true"
- name: AKKA__REMOTE__DOT_NETTY__TCP__SSL__CERTIFICATE__PATH
  value: /tls/tls.crt
- name: AKKA__REMOTE__DOT_NETTY__TCP__SSL__CERTIFICATE__KEY_PATH
  value: /tls/tls.key
- name: AKKA__REMOTE__DOT_NETTY__TCP__SSL__TRUSTED_CERTIFICATES_PATH
  value: /tls/ca.crt
{{- end }}
{{- end }}
