# Before the identity provider, so that no pod waits for the Secret.
apiVersion: kustomize.toolkit.fluxcd.io/v1
kind: Kustomization
metadata: {name: authentik-admin, namespace: flux-system}
spec:
  interval: 1h
  retryInterval: 5s
  timeout: 5m
  path: ./k8s/authentik-admin
  prune: true
  wait: true
  healthCheckExprs:
    - apiVersion: external-secrets.io/v1beta1
      kind: ExternalSecret
      current: status.conditions.exists(c, c.type == 'Ready' && c.status == 'True')
  sourceRef: {kind: GitRepository, name: flux-system}
  postBuild: {substituteFrom: [{kind: ConfigMap, name: cluster-settings}]}
  dependsOn: [{name: external-secrets-operator}]
