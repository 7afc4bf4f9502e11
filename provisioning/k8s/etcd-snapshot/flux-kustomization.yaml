apiVersion: kustomize.toolkit.fluxcd.io/v1
kind: Kustomization
metadata: {name: etcd-snapshot, namespace: flux-system}
spec:
  interval: 10m
  retryInterval: 10s
  timeout: 5m
  path: ./k8s/etcd-snapshot
  prune: true
  # Not `wait`: the volume is bound by the first run, which may be a day away.
  healthChecks: [{apiVersion: batch/v1, kind: CronJob, name: etcd-snapshot, namespace: kube-system}]
  sourceRef: {kind: GitRepository, name: flux-system}
  postBuild: {substituteFrom: [{kind: ConfigMap, name: cluster-settings}]}
  dependsOn: [{name: storage}]
