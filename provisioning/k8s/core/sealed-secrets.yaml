apiVersion: source.toolkit.fluxcd.io/v1
kind: HelmRepository
metadata: {name: sealed-secrets, namespace: flux-system}
spec: {interval: 1h, url: "http://charts.example"}
---
apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata: {name: sealed-secrets, namespace: kube-system}
spec:
  interval: 1h
  timeout: 4m
  chart:
    spec:
      chart: sealed-secrets
      version: 2.16.0
      sourceRef: {kind: HelmRepository, name: sealed-secrets, namespace: flux-system}
  values:
    # The name that kubeseal expects.
    fullnameOverride: sealed-secrets-controller
    image: {registry: "${images}", repository: sealed-secrets-controller, tag: "${version_sealed_secrets}"}
    command: [/sealed-secrets-controller]
    # No key renewal: secrets sealed with a newer key would be lost with the cluster.
    keyrenewperiod: "0"
    logInfoStdout: true
    # It reads its key pairs only at start.
    podAnnotations: {checksum/key: "sha256-${sealing_checksum}"}
    livenessProbe: {enabled: false}
    readinessProbe: {periodSeconds: 2, timeoutSeconds: 5}
    resources: {requests: {cpu: 5m, memory: 24Mi}, limits: {memory: 256Mi}}
  postRenderers:
    - kustomize:
        patches:
          - target: {kind: Deployment}
            patch: |
              - {op: add, path: /spec/template/spec/terminationGracePeriodSeconds, value: 5}
