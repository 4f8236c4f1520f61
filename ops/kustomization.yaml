# A sharded cluster: kubernetes.yml with the changes of kubernetes.sharded.yml. Apply it with: kubectl apply -k ops
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources: [kubernetes.yml]
patches:
  - path: kubernetes.sharded.yml
