{{- /* A pod has one readiness, so a Service alone cannot prefer the leader and fall back to the other nodes. */}}
{{- $values := include "kvstore.leaderService" . | fromJson }}
{{- if $values.enabled }}
{{- /* With the nodes' label, discovery and the other Services would take these pods for nodes. */}}
{{- $name := print (include "kvstore.name" .) "-leader" }}
{{- $labels := printf "{%s: %s}" (include "kvstore.labelKey" .) $name }}
{{- $config := include "kvstore.haproxy" . }}
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  labels: {{ $labels }}
spec:
  selector: {{ $labels }}
  ports:
    - {name: clients, port: 6379, targetPort: clients}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}
  labels: {{ $labels }}
data:
  haproxy.cfg: |
    {{- $config | nindent 4 }}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ $name }}
  labels: {{ $labels }}
spec:
  replicas: {{ $values.replicas }}
  selector:
    matchLabels: {{ $labels }}
  template:
    metadata:
      labels: {{ include "kvstore.podLabels" (dict "root" . "own" $labels) }}
      annotations:
        # HAProxy reads its file only when it starts.
        checksum/config: {{ sha256sum $config | quote }}
    spec:
      terminationGracePeriodSeconds: {{ add 30 (include "kvstore.stopDelay" .) }}
      {{- include "kvstore.pod" . | nindent 6 }}
      topologySpreadConstraints:
        - topologyKey: kubernetes.io/hostname
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {{ $labels }}
      containers:
        # It passes TLS and logins through, so it needs no Secret.
        - name: haproxy
          image: {{ quote $values.image }}
          {{- include "kvstore.restrictions" . | nindent 10 }}
          command: [haproxy, -W, -db, -f, /config/haproxy.cfg]
          ports:
            - {name: clients, containerPort: 6379}
            - {name: health, containerPort: 8404}
          # Each of 8,000 connections may have two buffers of 16 KiB.
          resources:
            requests: {cpu: 100m, memory: 128Mi}
            limits: {memory: 384Mi}
          {{- include "kvstore.lifecycle" . | nindent 10 }}
          readinessProbe:
            httpGet: {path: /ready, port: health}
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 2
          volumeMounts:
            - {name: config, mountPath: /config, readOnly: true}
      volumes:
        - name: config
          configMap: {name: {{ $name }}}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ $name }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{ $labels }}
{{- if .Values.networkPolicy.enabled }}
---
# The nodes admit the proxy, so it must admit only their clients.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ $name }}
spec:
  podSelector:
    matchLabels: {{ $labels }}
  ingress:
    - from:
        - podSelector: {}
        {{- range .Values.networkPolicy.clientNamespaces }}
        - namespaceSelector:
            matchLabels: {kubernetes.io/metadata.name: {{ quote . }}}
        {{- end }}
      ports:
        - port: clients
{{- end }}
{{- end }}
