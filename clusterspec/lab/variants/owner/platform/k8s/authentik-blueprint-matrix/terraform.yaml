apiVersion: infra.contrib.fluxcd.io/v1alpha2
kind: Terraform
metadata: {name: authentik-blueprint-matrix, namespace: flux-system}
spec:
  interval: 15m
  approvePlan: auto
  path: ./terraform/03-configuration
  sourceRef: {kind: GitRepository, name: flux-system}
  varsFrom: [{kind: ConfigMap, name: cluster-settings}]
