{{- $app := include "kvstore.name" . }}
{{- $key := include "kvstore.labelKey" . }}
{{- $named := eq .Values.layout "named" }}
{{- range $index := until (ternary (int .Values.groups) 1 $named) }}
{{- $group := print "g" (add1 $index) }}
{{- $all := include "kvstore.labels" $ }}
{{- $own := ternary (printf "{%s: %s, group: %s}" $key $app $group) $all $named }}
{{- $first := eq $index 0 }}
{{- $name := ternary $app (print $app "-" $group) $first }}
{{- $backsUp := and $first $.Values.backups.volume }}
{{- with $ }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  labels: {{ $all }}
  # Only the Helm chart reads this.
  annotations: {kvstore/chart: {{ dir .Template.BasePath | quote }}}
spec:
  serviceName: {{ $app }}-nodes
  replicas: {{ mul .Values.nodes (ternary 1 .Values.groups $named) }}
  # A node that starts may need the others to begin.
  podManagementPolicy: Parallel
  {{- /* A selector cannot change, so the first keeps that of 0.4.0. A StatefulSet ignores the pods of another. */}}
  selector:
    matchLabels: {{ ternary $all $own $first }}
  template:
    metadata:
      labels: {{ include "kvstore.podLabels" (dict "root" . "own" $own) }}
      annotations:
        {{- $scraped := dict "prometheus.io/scrape" "true" "prometheus.io/port" "8080" }}
        {{- mergeOverwrite $scraped .Values.podAnnotations | toYaml | nindent 8 }}
    spec:
      # After the preStop hook, a node takes up to 30 s to leave.
      terminationGracePeriodSeconds: {{ add 40 (include "kvstore.stopDelay" .) }}
      {{- include "kvstore.pod" . | nindent 6 }}
      {{- with .Values.serviceAccountName }}
      serviceAccountName: {{ quote . }}
      {{- end }}
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: {{ ternary "DoNotSchedule" "ScheduleAnyway" .Values.zones.required }}
          labelSelector:
            matchLabels: {{ $own }}
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: {{ $own }}
      containers:
        - name: kvstore
          {{- include "kvstore.container" . | nindent 10 }}
          {{- with .Values.settings }}
          args:
            {{- range $path, $value := . }}
            - --set
            - {{ print $path "=" (ternary $value (toRawJson $value) (kindIs "string" $value)) | quote }}
            {{- end }}
          {{- end }}
          ports:
            - {name: clients, containerPort: 6100}
            - {name: sentinel, containerPort: 26100}
            - {name: nodes, containerPort: 4053}
            - {name: web, containerPort: 8080}
          envFrom:
            {{- /* A later source wins, so the chart's own come last. */}}
            {{- range .Values.envFrom }}
            - {{ toJson . }}
            {{- end }}
            - configMapRef: {name: {{ $app }}-size}
          env:
            {{- include "kvstore.environment" . | nindent 12 }}
            {{- if not $named }}
            - name: KV__REPLICATION_FACTOR
              value: "{{ .Values.nodes }}"
            {{- else if not $first }}
            - name: KV__GROUP
              value: {{ $group }}
            {{- end }}
            {{- if $backsUp }}
            - name: KV__BACKUP__FOLDER
              value: /backups
            {{- range $setting, $value := omit .Values.backups "volume" }}
            - name: KV__BACKUP__{{ upper $setting }}
              value: {{ quote $value }}
            {{- end }}
            {{- end }}
            {{- range .Values.env }}
            - {{ toJson . }}
            {{- end }}
          # The data, as much again for tombstones while a replica is away, and 1Gi: 128m of incomplete requests, 256m
          # for the largest reply, 128m for scripts, and 512m for the runtime and the buffers of log and replication.
          resources:
            requests: {cpu: {{ .Values.resources.cpu }}, memory: {{ include "kvstore.containerMemory" . }}}
            limits: {memory: {{ include "kvstore.containerMemory" . }}}
          {{- include "kvstore.lifecycle" . | nindent 10 }}
          # On a busy machine, the web port may open later than the liveness probe allows.
          startupProbe:
            httpGet: {path: /health/live, port: web}
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 150
          # It may read a large data folder first, and is alive while it does.
          livenessProbe:
            httpGet: {path: /health/live, port: web}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 3
          readinessProbe:
            httpGet: {path: /health/ready, port: web}
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 2
          volumeMounts:
            - {name: data, mountPath: /data}
            # For .NET's diagnostics socket, and backups that the console downloads.
            - {name: temporary, mountPath: /tmp}
            {{- if .Values.tls.secret }}
            - {name: tls, mountPath: /tls, readOnly: true}
            {{- end }}
            {{- if $backsUp }}
            - {name: backups, mountPath: /backups}
            {{- end }}
      volumes:
        - name: temporary
          emptyDir: {}
        {{- with .Values.tls.secret }}
        - name: tls
          secret: {secretName: {{ quote . }}}
        {{- end }}
        {{- if $backsUp }}
        - name: backups
          {{- toYaml .Values.backups.volume | nindent 10 }}
        {{- end }}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storage.className }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests: {storage: {{ include "kvstore.volume" (dict "root" . "name" $name) }}}
{{- end }}
{{- end }}
