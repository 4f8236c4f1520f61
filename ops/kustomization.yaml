# A sharded cluster. Apply it with: kubectl apply -k ops
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources: [kubernetes.sharded.yml]
