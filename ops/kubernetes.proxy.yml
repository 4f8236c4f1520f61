# An application with kv proxy as its sidecar, for the cluster of kubernetes.yml. Set both images.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: worker
spec:
  selector:
    matchLabels: {app: worker}
  template:
    metadata:
      labels: {app: worker}
    spec:
      # With restartPolicy, an init container starts before the application and stops after it.
      initContainers:
        - name: proxy
          image: kvstore:latest
          restartPolicy: Always
          args:
            - kv
            - proxy
            - --at
            - kvstore-0.kvstore-nodes,kvstore-1.kvstore-nodes,kvstore-2.kvstore-nodes
            - --password-file
            - /run/secrets/kvstore/clients
          startupProbe:
            exec: {command: [bash, -c, "</dev/tcp/127.0.0.1/6379"]}
            periodSeconds: 1
            failureThreshold: 30
          volumeMounts:
            - {name: password, mountPath: /run/secrets/kvstore, readOnly: true}
      containers:
        - name: worker
          image: worker:latest
          env:
            - {name: REDIS_URL, value: "redis://127.0.0.1:6379"}
            - name: REDIS_PASSWORD
              valueFrom:
                secretKeyRef: {name: kvstore, key: clients}
      volumes:
        - name: password
          secret:
            secretName: kvstore
            items: [{key: clients, path: clients}]
