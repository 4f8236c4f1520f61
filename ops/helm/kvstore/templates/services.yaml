apiVersion: v1
kind: Service
metadata:
  name: {{ include "kvstore.name" . }}-nodes
  labels: {{ include "kvstore.labels" . }}
spec:
  # This name resolves to all pods, also those that are not ready: the nodes find each other by it.
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{ include "kvstore.labels" . }}
  ports:
    - {name: nodes, port: 4053}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ include "kvstore.name" . }}
  labels: {{ include "kvstore.labels" . }}
  {{- with (.Values.service).annotations }}
  annotations: {{ toJson . }}
  {{- end }}
spec:
  {{- with (.Values.service).type }}
  type: {{ . }}
  {{- end }}
  # Only pods that are ready: any of them takes every command.
  selector: {{ include "kvstore.labels" . }}
  ports:
    - {name: clients, port: 6379, targetPort: clients}
