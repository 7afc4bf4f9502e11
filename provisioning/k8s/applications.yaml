# Applies every file of the folder, so that a new application needs no entry in a list.
apiVersion: kustomize.toolkit.fluxcd.io/v1
kind: Kustomization
metadata: {name: applications, namespace: flux-system}
spec:
  interval: 1h
  retryInterval: 5s
  timeout: 5m
  path: ./k8s/applications
  prune: true
  # Not `wait`: it has only namespaces and the Kustomizations of the applications.
  sourceRef: {kind: GitRepository, name: flux-system}
  postBuild: {substituteFrom: [{kind: ConfigMap, name: cluster-settings}]}
