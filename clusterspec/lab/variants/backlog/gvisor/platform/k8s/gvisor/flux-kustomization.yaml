apiVersion: kustomize.toolkit.fluxcd.io/v1
kind: Kustomization
metadata: {name: gvisor, namespace: flux-system, labels: {layer: 03-configuration}}
spec:
  interval: 1h
  retryInterval: 5s
  timeout: 5m
  path: ./k8s/gvisor
  prune: true
  wait: true
  sourceRef: {kind: GitRepository, name: flux-system}
