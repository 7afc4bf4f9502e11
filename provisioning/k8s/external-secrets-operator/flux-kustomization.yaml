apiVersion: kustomize.toolkit.fluxcd.io/v1
kind: Kustomization
metadata: {name: external-secrets-operator, namespace: flux-system}
spec:
  interval: 1h
  retryInterval: 5s
  timeout: 5m
  path: ./k8s/external-secrets-operator
  prune: true
  wait: true
  sourceRef: {kind: GitRepository, name: flux-system}
  postBuild: {substituteFrom: [{kind: ConfigMap, name: cluster-settings}]}
  dependsOn: [{name: cert-manager}]
