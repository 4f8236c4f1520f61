# Drains take one node at a time: a majority has to see each other for the cluster to decide on members.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ include "kvstore.name" . }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{ include "kvstore.labels" . }}
