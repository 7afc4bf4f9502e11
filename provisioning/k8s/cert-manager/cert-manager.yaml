apiVersion: v1
kind: Namespace
metadata: {name: cert-manager}
---
apiVersion: source.toolkit.fluxcd.io/v1
kind: HelmRepository
metadata: {name: cert-manager, namespace: flux-system}
spec: {interval: 1h, url: "http://charts.example"}
---
apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata: {name: cert-manager, namespace: cert-manager}
spec:
  interval: 1h
  timeout: 4m
  chart:
    spec:
      chart: cert-manager
      version: v1.11.5
      sourceRef: {kind: HelmRepository, name: cert-manager, namespace: flux-system}
  values:
    installCRDs: true
    startupapicheck: {enabled: false}
    global:
      # A new leader waits for the end of the old one's lease, so it is short.
      leaderElection: {leaseDuration: 20s, renewDeadline: 15s, retryPeriod: 5s}
    image: {repository: "${images}/cert-manager-controller", tag: "${version_cert_manager}"}
    resources: {requests: {cpu: 20m}}
    # The published images set the user themselves.
    securityContext: {runAsUser: 65532}
    extraArgs:
      # The self-check of DNS-01 challenges queries the public resolver, which asks the DNS server on the VPS and never
      # the primary.
      - --dns01-recursive-nameservers=${resolvers}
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
