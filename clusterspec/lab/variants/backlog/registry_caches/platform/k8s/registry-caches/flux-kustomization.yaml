# A docker-registry has one upstream, so there is one for each of Harbor's proxy projects.
apiVersion: kustomize.toolkit.fluxcd.io/v1
kind: Kustomization
metadata: {name: registry-caches, namespace: flux-system, labels: {layer: 03-configuration}}
spec:
  interval: 1h
  retryInterval: 5s
  timeout: 5m
  path: ./k8s/registry-caches
  prune: true
  wait: true
  sourceRef: {kind: GitRepository, name: flux-system}
  postBuild:
    substituteFrom: [{kind: ConfigMap, name: cluster-settings}]
  dependsOn: [{name: harbor}]
