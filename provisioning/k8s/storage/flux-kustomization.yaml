apiVersion: kustomize.toolkit.fluxcd.io/v1
kind: Kustomization
metadata: {name: storage, namespace: flux-system}
spec:
  # Short, so that a scenario can wait until an edit is reverted.
  interval: 30s
  retryInterval: 10s
  timeout: 5m
  path: ./k8s/storage
  prune: true
  wait: true
  sourceRef: {kind: GitRepository, name: flux-system}
  postBuild: {substituteFrom: [{kind: ConfigMap, name: cluster-settings}]}
  dependsOn: [{name: core}]
