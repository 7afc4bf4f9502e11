# Needs the Secret syncthing-api with the key `key`.
apiVersion: kustomize.toolkit.fluxcd.io/v1
kind: Kustomization
metadata: {name: syncthing, namespace: flux-system, labels: {layer: 03-configuration}}
spec:
  interval: 1h
  retryInterval: 10s
  timeout: 8m
  path: ./k8s/syncthing
  prune: true
  wait: true
  sourceRef: {kind: GitRepository, name: flux-system}
  postBuild:
    substituteFrom:
      - {kind: ConfigMap, name: cluster-settings}
      - {kind: ConfigMap, name: syncthing-key-outputs}
  dependsOn: [{name: ingress-nginx}, {name: cert-manager-environment}, {name: external-dns}, {name: storage}]
