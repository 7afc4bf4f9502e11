apiVersion: kustomize.toolkit.fluxcd.io/v1
kind: Kustomization
metadata: {name: members, namespace: flux-system, labels: {layer: 03-configuration}}
spec:
  interval: 1h
  retryInterval: 10s
  timeout: 8m
  path: ./k8s/members
  prune: true
  wait: true
  sourceRef: {kind: GitRepository, name: flux-system}
  postBuild: {substituteFrom: [{kind: ConfigMap, name: cluster-settings}, {kind: ConfigMap, name: realm-outputs}]}
  dependsOn: [{name: gateways}]
