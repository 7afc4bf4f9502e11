apiVersion: v1
kind: Namespace
metadata: {name: external-secrets-system}
---
apiVersion: source.toolkit.fluxcd.io/v1
kind: HelmRepository
metadata: {name: external-secrets, namespace: flux-system}
spec: {interval: 1h, url: "http://charts.example"}
---
apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata: {name: external-secrets, namespace: external-secrets-system}
spec:
  interval: 1h
  timeout: 4m
  chart:
    spec:
      chart: external-secrets
      version: 0.10.3
      sourceRef: {kind: HelmRepository, name: external-secrets, namespace: flux-system}
  values:
    image: {repository: "${images}/external-secrets", tag: "${version_external_secrets}"}
    concurrent: 4
    processPushSecret: false
    log: {timeEncoding: iso8601}
    # How soon the status of a store shows lost or restored permissions; the default is 5 min.
    extraArgs: {store-requeue-interval: 15s}
    resources: {requests: {cpu: 10m, memory: 48Mi}, limits: {memory: 512Mi}}
    certController: {create: false}
    webhook:
      image: {repository: "${images}/external-secrets", tag: "${version_external_secrets}"}
      log: {timeEncoding: iso8601}
      resources: {requests: {cpu: 5m, memory: 32Mi}, limits: {memory: 256Mi}}
      certManager: {enabled: true, cert: {create: false}}
  postRenderers:
    - kustomize:
        patches:
          - target: {kind: Deployment}
            patch: |
              - {op: add, path: /spec/template/spec/terminationGracePeriodSeconds, value: 5}
          # Two pods at a time would write the same Secrets.
          - target: {kind: Deployment, name: external-secrets}
            patch: |
              - {op: add, path: /spec/strategy, value: {type: Recreate}}
              - op: add
                path: /spec/template/spec/containers/0/readinessProbe
                value: {httpGet: {path: /metrics, port: metrics}, periodSeconds: 2, timeoutSeconds: 5}
          # The chart has a fixed delay of 20 s.
          - target: {kind: Deployment, name: external-secrets-webhook}
            patch: |
              - op: replace
                path: /spec/template/spec/containers/0/readinessProbe
                value: {httpGet: {path: /readyz, port: 8081}, periodSeconds: 1, timeoutSeconds: 5}
