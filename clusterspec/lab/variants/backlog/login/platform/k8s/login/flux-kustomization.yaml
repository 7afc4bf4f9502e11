# One oauth2-proxy for every application that has the component ../login-required.
apiVersion: kustomize.toolkit.fluxcd.io/v1
kind: Kustomization
metadata: {name: login, namespace: flux-system, labels: {layer: 03-configuration}}
spec:
  interval: 1h
  retryInterval: 10s
  timeout: 8m
  path: ./k8s/login
  prune: true
  wait: true
  sourceRef: {kind: GitRepository, name: flux-system}
  postBuild:
    substituteFrom:
      - {kind: ConfigMap, name: cluster-settings}
      - {kind: ConfigMap, name: trust-outputs}
      - {kind: ConfigMap, name: login-client-outputs}
  dependsOn: [{name: ingress-nginx}, {name: cert-manager-environment}, {name: external-dns}]
