# Traefik with its ingress-nginx provider stands for ingress-nginx, under the same names.
apiVersion: kustomize.toolkit.fluxcd.io/v1
kind: Kustomization
metadata: {name: ingress-nginx, namespace: flux-system}
spec:
  interval: 1h
  retryInterval: 5s
  timeout: 5m
  path: ./k8s/ingress-nginx
  prune: true
  wait: true
  sourceRef: {kind: GitRepository, name: flux-system}
  postBuild: {substituteFrom: [{kind: ConfigMap, name: cluster-settings}]}
  dependsOn: [{name: metallb-config}, {name: cert-manager}]
