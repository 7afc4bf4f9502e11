apiVersion: source.toolkit.fluxcd.io/v1
kind: GitRepository
metadata: {name: flux-system, namespace: flux-system}
spec:
  interval: 20s
  url: ssh://git@git.example/srv/git/platform.git
  ref: {branch: main}
  secretRef: {name: flux-system}
---
apiVersion: kustomize.toolkit.fluxcd.io/v1
kind: Kustomization
metadata: {name: flux-system, namespace: flux-system}
spec:
  interval: 10m
  retryInterval: 10s
  timeout: 5m
  path: ./k8s
  prune: true
  sourceRef: {kind: GitRepository, name: flux-system}
