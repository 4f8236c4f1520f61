# See docs/operations/kubernetes.md.

# The name of the objects, which cannot change after the installation. If empty, it is the release's name, or
# RELEASE-kvstore in a dependency for which the application's chart sets `enabled`. Under a name other than the
# release's, the chart labels and selects by `kvstore/app` instead of `app`.
fullnameOverride: ""

image:
  # Build it from the Dockerfile, and push it to your registry.
  repository: kvstore
  # If empty, the chart's appVersion.
  tag: ""
  # The names of Secrets.
  pullSecrets: []

# The number of nodes in each group. Each stores all keys of its group.
nodes: 3
# The number of groups, which divide the keys among them.
groups: 1
# The consistency level: default, leader, quorum, all or linearizable. one means default, also to older images.
level: one
# Whether a reply waits until a second node has logged it, so that a failover loses nothing: auto, true or false.
waitForCopy: auto
# The limit for each node's data, in m or g. To change it later, run CONFIG SET maxmemory first.
memory: 1g
# The part of `memory` for values of 1 KiB or more, in m or g. The others are read from the volume, which then needs
# four times the data. If empty, all values stay in memory.
valuesInMemory: ""

resources:
  cpu: 500m
  # The container's request and limit. If empty, it is derived from `memory`: 3Gi for 1g. From 1g on, that is less
  # than docs/operations/sizing.md advises, so set it for the full margin. Raise it before you raise `memory`.
  memory: ""

# Each node's volume. An upgrade does not change these; docs/operations/kubernetes.md says how to enlarge it.
storage:
  # If empty, it is derived from `memory`: 10Gi up to 1g, and about twelve times `memory` above. Set it if you use
  # valuesInMemory, since the data can then exceed `memory`. The chart warns below four times `memory` plus 200 MB.
  size: ""
  # If empty, the default class.
  className: ""

secrets:
  # A Secret with the keys `cluster` and `clients`, and `accepted` during a rotation. If empty, the chart generates one.
  existing: ""

tls:
  # A Secret with tls.crt, tls.key and ca.crt. Setting it turns TLS on for the connections below.
  secret: ""
  clients: true
  nodes: true

backups:
  # Such as {persistentVolumeClaim: {claimName: backups}}; empty for no backups. It must be ReadWriteMany, and writable
  # by user 1654. It is mounted at /backups, and needs room for `keep` + 2 backups from each node of the first group.
  volume: {}
  interval: 24h
  # The number of files that each node of the first StatefulSet keeps.
  keep: 7
  # Whether to include the users, and the settings from CONFIG SET.
  users: false
  settings: false

# The nodes' service account, such as one with a role for S3. If empty, the namespace's default.
serviceAccountName: ""
# More variables for the nodes, as in a container's `env` and `envFrom`, such as those for S3. Put secrets in a Secret.
env: []
envFrom: []

monitoring:
  # The namespace from which the network policy admits Prometheus.
  namespace: monitoring
  # A PodMonitor for the Prometheus Operator.
  podMonitor: false
  # A PrometheusRule: --set-file monitoring.rules=ops/alerts.yml
  rules: ""
  # The labels by which your Prometheus selects those two.
  labels: {}
  # A ConfigMap for Grafana's sidecar: --set-file monitoring.dashboard=ops/grafana.json
  dashboard: ""

networkPolicy:
  enabled: true
  # The namespaces of clients, beside that of the release.
  clientNamespaces: []

zones:
  # With true, a pod stays pending if it would spread its group unevenly over the zones.
  required: false
nodeSelector: {}
tolerations: []
priorityClassName: ""
# For all pods, also those of the hook and of HAProxy.
podLabels: {}
podAnnotations: {}
# How long a deleted pod still serves, so that Services and load balancers stop sending it new connections first.
stopDelaySeconds: 5

# The clients' Service.
service:
  # ClusterIP if empty, NodePort or LoadBalancer. The network policy keeps out clients from outside Kubernetes, so add
  # a policy for them, and set tls.secret.
  type: ""
  annotations: {}

# The Service RELEASE-leader: HAProxy sends new connections to a leader, or without one to any ready node.
leaderService:
  enabled: false
  image: haproxy:3.0-alpine
  replicas: 2
  # HAProxy ignores the search path of DNS, so it needs the pods' full names.
  clusterDomain: cluster.local

# Whether the nodes answer as Redis Sentinel on port 26100.
sentinel: false
# Other settings of docs/reference/settings.md, such as {kv.limits.eviction: allkeys-lru}. Put no secrets here.
settings: {}

# The fewest empty nodes that found a database. auto is all of them, and 0 once an upgrade has found a ready pod.
founders: auto
# named: each group is a StatefulSet. spares: the pods of one StatefulSet form the groups by themselves, as in
# ops/kubernetes.sharded.yml. It cannot change after the installation.
layout: named
