# Generated from helm/kvstore by helm/generate.
# Three nodes, each with a volume of its own. Set the image, make the secret by which the nodes know each other and the
# password of clients, and apply:
#   kubectl create secret generic kvstore \
#     --from-literal=cluster=$(openssl rand -hex 32) --from-literal=clients=$(openssl rand -hex 32)
#   kubectl apply -f kubernetes.yml
# Clients connect to kvstore:6379, from pods of the namespace alone.
# Before you scale down, remove the nodes of the pods that will go (docs/operations/kubernetes.md).
# To upgrade, apply the next release's image (docs/operations/upgrading.md). From 0.1.0, or from a manifest with seeds,
# first run `kubectl scale statefulset kvstore --replicas=0`, and wait until the pods are gone. Volumes stay.
# Helm 4 can adopt these objects: helm install --take-ownership --force-conflicts, with your image and the value
# secrets.existing=kvstore.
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
  KV__DISCOVERY__FOUNDERS: "3"
  # Only the Helm chart reads these.
  groups: "1"
  layout: named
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
  replicas: 3
  # A node that starts may need the others to begin.
  podManagementPolicy: Parallel
  selector:
    matchLabels: {app: kvstore}
  template:
    metadata:
      labels: {app: kvstore, group: g1}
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
            matchLabels: {app: kvstore, group: g1}
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: {app: kvstore, group: g1}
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
