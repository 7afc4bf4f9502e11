# Needs the Secret wireguard with the key `private-key`, and the variables vpn_* from the VPN's provider.
apiVersion: kustomize.toolkit.fluxcd.io/v1
kind: Kustomization
metadata: {name: qbittorrent, namespace: flux-system, labels: {layer: 03-configuration}}
spec:
  interval: 1h
  retryInterval: 10s
  timeout: 8m
  path: ./k8s/qbittorrent
  prune: true
  wait: true
  sourceRef: {kind: GitRepository, name: flux-system}
  postBuild:
    substituteFrom:
      - {kind: ConfigMap, name: cluster-settings}
      - {kind: ConfigMap, name: vpn-provider-outputs}
  dependsOn: [{name: ingress-nginx}, {name: cert-manager-environment}, {name: external-dns}, {name: storage}]
