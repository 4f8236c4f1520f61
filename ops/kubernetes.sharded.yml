# A patch of kubernetes.yml for six pods, which form two groups of three by themselves. Make the secret as that file
# says, then run `kubectl apply -k ops`. The pods of a running cluster become the first group.
# To add a group: kubectl scale statefulset kvstore --replicas=9
# Keep the count a multiple of three: a spare is never ready, so it stalls rolling updates and node drains.
# Before you scale down, drain the groups of the pods that will go (docs/operations/sharding.md).
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: kvstore
spec:
  replicas: 6
  template:
    spec:
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {app: kvstore}
      containers:
        - name: kvstore
          env:
            - name: KV__REPLICATION_FACTOR
              value: "3"
            - name: KV__REBALANCE__AUTO
              value: "on"
            # Empty unless your cluster copies this label from nodes to pods.
            - name: KV__ZONE
              valueFrom:
                fieldRef: {fieldPath: "metadata.labels['topology.kubernetes.io/zone']"}
            # Set this to "0" once the database exists.
            - name: KV__DISCOVERY__FOUNDERS
              value: "6"
