{{- /* It reads the old size when it runs, because a rollback renders nothing. */ -}}
{{- $name := include "kvstore.name" . }}
{{- $labels := printf "{%s: %s-shrink}" (include "kvstore.labelKey" .) $name -}}
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}-shrink
  annotations:
    helm.sh/hook: pre-upgrade,pre-rollback
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  backoffLimit: 0
  template:
    metadata:
      # With the nodes' label, discovery would take this pod for one of them.
      labels: {{ include "kvstore.podLabels" (dict "root" . "own" $labels) }}
    spec:
      restartPolicy: Never
      {{- include "kvstore.pod" . | nindent 6 }}
      containers:
        - name: shrink
          {{- include "kvstore.container" . | nindent 10 }}
          command:
            - /bin/sh
            - -c
            - |
              {{- .Files.Get "files/shrink.sh" | trim | nindent 14 }}
            - shrink
          args: {{ include "kvstore.kvOptions" . | splitList " " | toJson }}
          env:
            - {name: RELEASE, value: {{ quote $name }}}
            {{- range $value, $key := dict "nodes" "KV__CONSISTENCY__VOTERS" "groups" "groups" "layout" "layout" }}
            - {name: NEW_{{ upper $value }}, value: {{ get $.Values $value | quote }}}
            - name: OLD_{{ upper $value }}
              valueFrom:
                configMapKeyRef: {name: {{ $name }}-size, key: {{ $key }}, optional: true}
            {{- end }}
            - name: REDISCLI_AUTH
              valueFrom:
                secretKeyRef: {name: {{ include "kvstore.secret" . }}, key: clients, optional: true}
          resources:
            requests: {cpu: 100m, memory: 256Mi}
            limits: {memory: 256Mi}
      {{- with .Values.tls.secret }}
          volumeMounts:
            - {name: tls, mountPath: /tls, readOnly: true}
      volumes:
        - name: tls
          secret:
            secretName: {{ quote . }}
            items: [{key: ca.crt, path: ca.crt}]
      {{- end }}
