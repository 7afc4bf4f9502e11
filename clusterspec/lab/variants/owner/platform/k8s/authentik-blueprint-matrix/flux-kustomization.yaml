# It does not wait, so a failure of the Terraform object shows nowhere else.
apiVersion: kustomize.toolkit.fluxcd.io/v1
kind: Kustomization
metadata: {name: authentik-blueprint-matrix, namespace: flux-system, labels: {layer: 03-configuration}}
spec:
  interval: 1h
  retryInterval: 5s
  timeout: 5m
  path: ./k8s/authentik-blueprint-matrix
  prune: true
  wait: false
  sourceRef: {kind: GitRepository, name: flux-system}
  dependsOn: [{name: tofu-controller}]
