apiVersion: kustomize.toolkit.fluxcd.io/v1
kind: Kustomization
metadata: {name: gateway-api, namespace: flux-system}
spec:
  interval: 1h
  retryInterval: 15s
  path: ./gateway-api
  prune: true
  wait: true
  sourceRef: {kind: GitRepository, name: flux-system}
---
apiVersion: kustomize.toolkit.fluxcd.io/v1
kind: Kustomization
metadata: {name: cilium, namespace: flux-system}
spec:
  interval: 1h
  retryInterval: 15s
  path: ./edge
  prune: true
  wait: true
  sourceRef: {kind: GitRepository, name: flux-system}
  dependsOn: [{name: gateway-api}]
---
apiVersion: kustomize.toolkit.fluxcd.io/v1
kind: Kustomization
metadata: {name: volumes, namespace: flux-system}
spec:
  interval: 1h
  retryInterval: 15s
  path: ./volumes
  prune: true
  wait: true
  sourceRef: {kind: GitRepository, name: flux-system}
---
apiVersion: kustomize.toolkit.fluxcd.io/v1
kind: Kustomization
metadata: {name: music, namespace: flux-system}
spec:
  interval: 1h
  retryInterval: 15s
  path: ./apps/music/overlay
  prune: true
  wait: true
  sourceRef: {kind: GitRepository, name: flux-system}
  dependsOn: [{name: cilium}, {name: volumes}]
