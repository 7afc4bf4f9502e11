apiVersion: kustomize.toolkit.fluxcd.io/v1
kind: Kustomization
metadata: {name: external-dns-vps, namespace: flux-system, labels: {layer: 03-configuration}}
spec:
  interval: 1h
  retryInterval: 5s
  timeout: 5m
  path: ./k8s/external-dns-vps
  prune: true
  wait: true
  sourceRef: {kind: GitRepository, name: flux-system}
  postBuild:
    substituteFrom:
      - {kind: ConfigMap, name: cluster-settings}
      - {kind: ConfigMap, name: vps-api-outputs}
  dependsOn: [{name: external-dns}]
