# Apart from Vault, so that its dependants do not wait for a public certificate.
apiVersion: kustomize.toolkit.fluxcd.io/v1
kind: Kustomization
metadata: {name: vault-ingress, namespace: flux-system, labels: {layer: 03-configuration}}
spec:
  interval: 1h
  retryInterval: 5s
  timeout: 5m
  path: ./k8s/vault-ingress
  prune: true
  wait: true
  healthCheckExprs:
    - apiVersion: cert-manager.io/v1
      kind: Certificate
      current: status.conditions.exists(c, c.type == 'Ready' && c.status == 'True')
  sourceRef: {kind: GitRepository, name: flux-system}
  postBuild: {substituteFrom: [{kind: ConfigMap, name: cluster-settings}]}
  dependsOn: [{name: vault}, {name: ingress-nginx}, {name: cert-manager-environment}]
