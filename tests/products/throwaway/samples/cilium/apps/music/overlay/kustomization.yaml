namespace: music
resources: [../base]
patches:
  - patch: |
      apiVersion: apps/v1
      kind: Deployment
      metadata: {name: music}
      spec: {template: {spec: {nodeSelector: {kubernetes.io/hostname: nuc-2, disk: fast}}}}
