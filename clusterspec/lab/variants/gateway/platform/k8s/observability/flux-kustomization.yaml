apiVersion: kustomize.toolkit.fluxcd.io/v1
kind: Kustomization
metadata: {name: observability, namespace: flux-system}
spec:
  interval: 1h
  retryInterval: 10s
  timeout: 8m
  path: ./k8s/observability
  prune: true
  wait: true
  sourceRef: {kind: GitRepository, name: flux-system}
  postBuild: {substituteFrom: [{kind: ConfigMap, name: cluster-settings}]}
  dependsOn: [{name: volumes}]
