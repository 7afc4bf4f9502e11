apiVersion: kustomize.toolkit.fluxcd.io/v1
kind: Kustomization
metadata: {name: authentik-blueprint-gitea, namespace: flux-system, labels: {layer: 03-configuration}}
spec:
  interval: 1h
  retryInterval: 5s
  timeout: 5m
  path: ./k8s/authentik-blueprint-gitea
  prune: true
  wait: true
  sourceRef: {kind: GitRepository, name: flux-system}
  dependsOn: [{name: tofu-controller}]
