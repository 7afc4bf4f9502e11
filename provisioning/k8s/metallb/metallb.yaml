apiVersion: v1
kind: Namespace
metadata: {name: metallb-system, labels: {pod-security.kubernetes.io/enforce: privileged}}
---
apiVersion: source.toolkit.fluxcd.io/v1
kind: HelmRepository
metadata: {name: metallb, namespace: flux-system}
spec: {interval: 1h, url: "http://charts.example"}
---
apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata: {name: metallb, namespace: metallb-system}
spec:
  interval: 1h
  timeout: 4m
  chart:
    spec:
      chart: metallb
      version: 0.15.2
      sourceRef: {kind: HelmRepository, name: metallb, namespace: flux-system}
  values:
    prometheus: {scrapeAnnotations: true}
    controller:
      image: {repository: "${images}/metallb-controller", tag: "${version_metallb}"}
      tolerations: [{key: node-role.kubernetes.io/control-plane, effect: NoSchedule}]
      resources: {requests: {cpu: 20m}}
      # Five nodes share two cores while the lab starts: a slow answer must not cause a restart.
      livenessProbe: {timeoutSeconds: 10}
      readinessProbe: {initialDelaySeconds: 1, periodSeconds: 3, timeoutSeconds: 5}
    speaker:
      image: {repository: "${images}/metallb-speaker", tag: "${version_metallb}"}
      # Layer 2 mode needs no BGP.
      frr: {enabled: false}
      # A request is the container's CPU weight. Without one, a speaker on a busy node answers ARP and memberlist late,
      # and the others suspect that it has failed.
      resources: {requests: {cpu: 500m}}
      livenessProbe: {timeoutSeconds: 10}
      readinessProbe: {initialDelaySeconds: 1, periodSeconds: 3, timeoutSeconds: 5}
  postRenderers:
    - kustomize:
        patches:
          # Time for a speaker to tell the others that it leaves.
          - target: {kind: DaemonSet}
            patch: |
              - {op: replace, path: /spec/template/spec/terminationGracePeriodSeconds, value: 2}
