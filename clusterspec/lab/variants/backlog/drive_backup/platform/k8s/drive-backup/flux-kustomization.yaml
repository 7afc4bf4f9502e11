# Needs the Secret drive with the key `rclone.conf`, which has the remote `drive`. Flux does not wait: the first run binds the volume.
apiVersion: kustomize.toolkit.fluxcd.io/v1
kind: Kustomization
metadata: {name: drive-backup, namespace: flux-system, labels: {layer: 03-configuration}}
spec:
  interval: 1h
  retryInterval: 10s
  timeout: 8m
  path: ./k8s/drive-backup
  prune: true
  wait: false
  sourceRef: {kind: GitRepository, name: flux-system}
  postBuild:
    substituteFrom:
      - {kind: ConfigMap, name: cluster-settings}
      - {kind: ConfigMap, name: drive-service-outputs}
  dependsOn: [{name: storage}]
