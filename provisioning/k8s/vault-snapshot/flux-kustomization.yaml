apiVersion: kustomize.toolkit.fluxcd.io/v1
kind: Kustomization
metadata: {name: vault-snapshot, namespace: flux-system, labels: {layer: 03-configuration}}
spec:
  interval: 1h
  retryInterval: 5s
  timeout: 5m
  path: ./k8s/vault-snapshot
  prune: true
  # Not `wait`: the volume is bound by the first run, which may be a day away.
  healthChecks: [{apiVersion: batch/v1, kind: CronJob, name: vault-snapshot, namespace: vault}]
  sourceRef: {kind: GitRepository, name: flux-system}
  postBuild:
    substituteFrom:
      - {kind: ConfigMap, name: cluster-settings}
      - {kind: ConfigMap, name: vault-configuration-outputs}
  dependsOn: [{name: vault}]
