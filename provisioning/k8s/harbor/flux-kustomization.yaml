# docker-registry stands for Harbor's pull-through cache.
apiVersion: kustomize.toolkit.fluxcd.io/v1
kind: Kustomization
metadata: {name: harbor, namespace: flux-system, labels: {layer: 03-configuration}}
spec:
  interval: 1h
  retryInterval: 5s
  timeout: 5m
  path: ./k8s/harbor
  prune: true
  wait: true
  sourceRef: {kind: GitRepository, name: flux-system}
  postBuild: {substituteFrom: [{kind: ConfigMap, name: cluster-settings}]}
  dependsOn: [{name: storage}, {name: ingress-nginx}, {name: cert-manager-environment}, {name: external-dns}]
