apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}-nodes
  labels: {app: {{ .Release.Name }}}
spec:
  # This name resolves to all pods, also those that are not ready: the nodes find each other by it.
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app: {{ .Release.Name }}}
  ports:
    - {name: nodes, port: 4053}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}
  labels: {app: {{ .Release.Name }}}
spec:
  # Only pods that are ready: any of them takes every command.
  selector: {app: {{ .Release.Name }}}
  ports:
    - {name: clients, port: 6379, targetPort: clients}
