apiVersion: v1
kind: Namespace
metadata: {name: certificates}
---
apiVersion: source.toolkit.fluxcd.io/v1
kind: HelmRepository
metadata: {name: jetstack, namespace: flux-system}
spec: {interval: 1h, url: "http://charts.example"}
---
apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata: {name: cert-manager, namespace: certificates}
spec:
  interval: 1h
  timeout: 4m
  chart:
    spec:
      chart: cert-manager
      version: v1.11.5
      sourceRef: {kind: HelmRepository, name: jetstack, namespace: flux-system}
  values:
    installCRDs: true
    startupapicheck: {enabled: false}
    image: {repository: "${images}/cert-manager-controller", tag: "${version_cert_manager}"}
    resources: {requests: {cpu: 20m}}
    # The published images set the user themselves.
    securityContext: {runAsUser: 65532}
    extraArgs:
      - --dns01-recursive-nameservers=203.0.113.10:53
      - --dns01-check-retry-period=2s
    cainjector:
      image: {repository: "${images}/cert-manager-cainjector", tag: "${version_cert_manager}"}
      resources: {requests: {cpu: 20m}}
      securityContext: {runAsUser: 65532}
    webhook:
      image: {repository: "${images}/cert-manager-webhook", tag: "${version_cert_manager}"}
      resources: {requests: {cpu: 20m}}
      securityContext: {runAsUser: 65532}
      # Ready as soon as it answers, not after a fixed delay; a slow answer must not cause a restart.
      readinessProbe: {initialDelaySeconds: 1, periodSeconds: 1, timeoutSeconds: 3}
      livenessProbe: {timeoutSeconds: 10}
