apiVersion: kustomize.toolkit.fluxcd.io/v1
kind: Kustomization
metadata: {name: test-app, namespace: flux-system, labels: {layer: 03-configuration}}
spec:
  interval: 1h
  retryInterval: 5s
  timeout: 5m
  path: ./k8s/test-app
  prune: true
  wait: true
  healthCheckExprs:
    - apiVersion: cert-manager.io/v1
      kind: Certificate
      current: status.conditions.exists(c, c.type == 'Ready' && c.status == 'True')
  sourceRef: {kind: GitRepository, name: flux-system}
  postBuild:
    substituteFrom:
      - {kind: ConfigMap, name: cluster-settings}
      - {kind: ConfigMap, name: trust-outputs}
  dependsOn: [{name: ingress-nginx}, {name: cert-manager-environment}, {name: external-dns}]
