# Web servers that stand for the applications which the lab cannot have. Nothing here is to be copied.
apiVersion: kustomize.toolkit.fluxcd.io/v1
kind: Kustomization
metadata: {name: stand-ins, namespace: flux-system, labels: {layer: 03-configuration}}
spec:
  interval: 1h
  retryInterval: 10s
  timeout: 8m
  path: ./k8s/stand-ins
  prune: true
  wait: true
  sourceRef: {kind: GitRepository, name: flux-system}
  postBuild:
    substituteFrom:
      - {kind: ConfigMap, name: cluster-settings}
  dependsOn: [{name: ingress-nginx}, {name: cert-manager-environment}, {name: external-dns}, {name: qbittorrent}]
