apiVersion: kustomize.toolkit.fluxcd.io/v1
kind: Kustomization
metadata: {name: external-secrets-config, namespace: flux-system, labels: {layer: 03-configuration}}
spec:
  interval: 1h
  retryInterval: 5s
  timeout: 5m
  path: ./k8s/external-secrets-config
  prune: true
  wait: true
  healthCheckExprs:
    - apiVersion: external-secrets.io/v1beta1
      kind: ClusterSecretStore
      current: status.conditions.exists(c, c.type == 'Ready' && c.status == 'True')
  sourceRef: {kind: GitRepository, name: flux-system}
  postBuild:
    substituteFrom:
      - {kind: ConfigMap, name: cluster-settings}
      - {kind: ConfigMap, name: vault-configuration-outputs}
  dependsOn: [{name: external-secrets-operator}, {name: vault}]
