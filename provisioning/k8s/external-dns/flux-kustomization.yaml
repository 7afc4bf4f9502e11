apiVersion: kustomize.toolkit.fluxcd.io/v1
kind: Kustomization
metadata: {name: external-dns, namespace: flux-system}
spec:
  interval: 10m
  retryInterval: 10s
  timeout: 5m
  path: ./k8s/external-dns
  prune: true
  wait: true
  sourceRef: {kind: GitRepository, name: flux-system}
  postBuild: {substituteFrom: [{kind: ConfigMap, name: cluster-settings}]}
  dependsOn: [{name: powerdns}]
