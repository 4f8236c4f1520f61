# Generated from helm/kvstore by helm/generate.
# Six pods, which form two groups of three by themselves. Set the image in this file, make the secret as kubernetes.yml
# says, then run `kubectl apply -k ops`. The pods of a running cluster become the first group.
# To add a group: kubectl scale statefulset kvstore --replicas=9
# Keep the count a multiple of three: a spare is never ready, so it stalls rolling updates and node drains.
# Before you scale down, drain the groups of the pods that will go (docs/operations/sharding.md).
# To adopt these objects with Helm, add groups=2,layout=spares to the values in kubernetes.yml. Its hook refuses to
# shrink this layout.
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: kvstore
spec:
  podSelector:
    matchLabels: {app: kvstore}
  ingress:
    - from:
        - podSelector: {}
    # Prometheus (prometheus.kubernetes.yml) may read the web port, and no other. Name its namespace here.
    - from:
        - namespaceSelector:
            matchLabels: {kubernetes.io/metadata.name: "monitoring"}
      ports:
        - port: web
---
# Drains take one node at a time: a majority has to see each other for the cluster to decide on members.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: kvstore
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app: kvstore}
---
# The counts are not in the pod template, so that changing them restarts no pod.
apiVersion: v1
kind: ConfigMap
metadata:
  name: kvstore-size
  labels: {app: kvstore}
data:
  KV__CONSISTENCY__VOTERS: "3"
  # Set this to "0" once the database exists (docs/operations/discovery.md).
  KV__DISCOVERY__FOUNDERS: "6"
  # Only the Helm chart reads these.
  groups: "2"
  layout: spares
---
apiVersion: v1
kind: Service
metadata:
  name: kvstore-nodes
  labels: {app: kvstore}
spec:
  # This name resolves to all pods, also those that are not ready: the nodes find each other by it.
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app: kvstore}
  ports:
    - {name: nodes, port: 4053}
---
apiVersion: v1
kind: Service
metadata:
  name: kvstore
  labels: {app: kvstore}
spec:
  # Only pods that are ready: any of them takes every command.
  selector: {app: kvstore}
  ports:
    - {name: clients, port: 6379, targetPort: clients}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: kvstore
  labels: {app: kvstore}
  # Only the Helm chart reads this.
  annotations: {kvstore/chart: "kvstore"}
spec:
  serviceName: kvstore-nodes
  replicas: 6
  # A node that starts may need the others to begin.
  podManagementPolicy: Parallel
  selector:
    matchLabels: {app: kvstore}
  template:
    metadata:
      labels: {app: kvstore}
      annotations:
        prometheus.io/port: "8080"
        prometheus.io/scrape: "true"
    spec:
      # After the preStop hook, a node takes up to 30 s to leave.
      terminationGracePeriodSeconds: 45
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        # The user of the image.
        runAsUser: 1654
        fsGroup: 1654
        seccompProfile: {type: RuntimeDefault}
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {app: kvstore}
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: {app: kvstore}
      containers:
        - name: kvstore
          image: kvstore:latest
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          ports:
            - {name: clients, containerPort: 6100}
            - {name: sentinel, containerPort: 26100}
            - {name: nodes, containerPort: 4053}
            - {name: web, containerPort: 8080}
          envFrom:
            - configMapRef: {name: kvstore-size}
          env:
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
              value: kvstore-nodes
            - name: KV__CLUSTER__SECRET
              valueFrom:
                secretKeyRef: {name: kvstore, key: cluster}
            - name: KV__CLUSTER__ACCEPTED_SECRET
              valueFrom:
                secretKeyRef: {name: kvstore, key: accepted, optional: true}
            - name: KV__CLIENTS__PASSWORD
              valueFrom:
                secretKeyRef: {name: kvstore, key: clients}
            # For /app/kv under kubectl exec.
            - name: REDISCLI_AUTH
              value: $(KV__CLIENTS__PASSWORD)
            # Sentinel clients need "20000" (docs/guide/clients.md).
            - name: KV__GATEWAY__SENTINEL_OFFSET
              value: "0"
            - name: KV__CONSISTENCY__LEVEL
              value: one
            - name: KV__REBALANCE__AUTO
              value: "on"
            - name: KV__LIMITS__MEMORY
              value: 1g
            - name: KV__LIMITS__INPUT
              value: 128m
            - name: KV__REPLICATION_FACTOR
              value: "3"
          # The data, as much again for tombstones while a replica is away, and 1Gi: 128m of incomplete requests, 256m
          # for the largest reply, 128m for scripts, and 512m for the runtime and the buffers of log and replication.
          resources:
            requests: {cpu: 500m, memory: 3Gi}
            limits: {memory: 3Gi}
          # Services still send new connections to a pod for a moment after its deletion, so delay its signal.
          lifecycle:
            preStop:
              exec: {command: [sleep, "5"]}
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
      volumes:
        - name: temporary
          emptyDir: {}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 10Gi}
