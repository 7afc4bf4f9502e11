# Needs the Secret bazel-remote-users with the key `htpasswd`.
apiVersion: kustomize.toolkit.fluxcd.io/v1
kind: Kustomization
metadata: {name: bazel-remote, namespace: flux-system, labels: {layer: 03-configuration}}
spec:
  interval: 1h
  retryInterval: 10s
  timeout: 8m
  path: ./k8s/bazel-remote
  prune: true
  wait: true
  sourceRef: {kind: GitRepository, name: flux-system}
  postBuild:
    substituteFrom:
      - {kind: ConfigMap, name: cluster-settings}
      - {kind: ConfigMap, name: bazel-users-outputs}
  dependsOn: [{name: ingress-nginx}, {name: cert-manager-environment}, {name: external-dns}, {name: storage}]
