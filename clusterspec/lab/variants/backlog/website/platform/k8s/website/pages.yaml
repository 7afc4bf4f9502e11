# The pages and their server are on a branch of their own: a commit there makes Flux look at nothing else.
apiVersion: source.toolkit.fluxcd.io/v1
kind: GitRepository
metadata: {name: website-pages, namespace: flux-system}
spec:
  interval: 20s
  url: ${website_repository}
  ref: {branch: website}
  secretRef: {name: flux-system}
---
apiVersion: kustomize.toolkit.fluxcd.io/v1
kind: Kustomization
metadata: {name: website-pages, namespace: flux-system}
spec:
  interval: 1h
  retryInterval: 5s
  timeout: 5m
  path: ./
  prune: true
  wait: true
  sourceRef: {kind: GitRepository, name: website-pages}
  postBuild: {substitute: {image_busybox: "${image_busybox}"}}
