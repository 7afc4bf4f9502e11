apiVersion: kustomize.toolkit.fluxcd.io/v1
kind: Kustomization
metadata: {name: cert-manager-environment, namespace: flux-system}
spec:
  interval: 1h
  retryInterval: 5s
  timeout: 5m
  path: ./k8s/cert-manager-environment
  prune: true
  wait: true
  healthCheckExprs:
    - apiVersion: cert-manager.io/v1
      kind: ClusterIssuer
      current: status.conditions.exists(c, c.type == 'Ready' && c.status == 'True')
  sourceRef: {kind: GitRepository, name: flux-system}
  postBuild:
    substituteFrom:
      - {kind: ConfigMap, name: cluster-settings}
      - {kind: ConfigMap, name: trust-outputs}
      - {kind: ConfigMap, name: zone-outputs}
  dependsOn: [{name: cert-manager-trust}]
