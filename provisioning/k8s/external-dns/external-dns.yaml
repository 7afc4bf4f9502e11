apiVersion: v1
kind: Namespace
metadata: {name: external-dns}
---
apiVersion: source.toolkit.fluxcd.io/v1
kind: HelmRepository
metadata: {name: external-dns, namespace: flux-system}
spec: {interval: 1h, url: "http://charts.example"}
---
apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata: {name: external-dns, namespace: external-dns}
spec:
  interval: 1h
  timeout: 4m
  chart:
    spec:
      chart: external-dns
      version: 1.19.0
      sourceRef: {kind: HelmRepository, name: external-dns, namespace: flux-system}
  values:
    image: {repository: "${images}/external-dns", tag: "${version_external_dns}"}
    sources: [ingress]
    provider: {name: pdns}
    domainFilters: ["${domain}"]
    txtOwnerId: external-dns
    policy: sync
    interval: 10s
    extraArgs:
      - --pdns-server=http://powerdns-api.dns-system:8081
      # Records lead to the VPS, not to the Ingress' own address.
      - --default-targets=${vps_address}
      - --force-default-targets
    env:
      - name: EXTERNAL_DNS_PDNS_API_KEY
        valueFrom: {secretKeyRef: {name: powerdns-api-key, key: PDNS_API_KEY}}
    podLabels: {app: external-dns}
    terminationGracePeriodSeconds: 5
    tolerations: [{key: node-role.kubernetes.io/control-plane, effect: NoSchedule}]
    # A slow answer must not cause a restart.
    livenessProbe: {timeoutSeconds: 10, failureThreshold: 6}
    readinessProbe: {initialDelaySeconds: 0, periodSeconds: 2, failureThreshold: 3}
    resources: {requests: {cpu: 5m, memory: 32Mi}, limits: {memory: 128Mi}}
  # Nothing uses DNSEndpoints.
  install: {crds: Skip}
