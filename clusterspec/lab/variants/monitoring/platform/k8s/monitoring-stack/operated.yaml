apiVersion: monitoring.coreos.com/v1
kind: Prometheus
metadata: {name: platform, namespace: monitoring}
spec:
  image: ${image_prometheus}
  imagePullPolicy: IfNotPresent
  # The operator chooses flags and keys by it.
  version: v2.34.0
  serviceAccountName: prometheus
  securityContext: {runAsNonRoot: true, runAsUser: 65534, runAsGroup: 65534, fsGroup: 65534}
  resources: {requests: {cpu: 10m, memory: 96Mi}, limits: {memory: 400Mi}}
  retention: 7d
  retentionSize: 15GB
  # Short, so that a scenario can wait for an alert.
  scrapeInterval: 10s
  evaluationInterval: 3s
  rules: {alert: {resendDelay: 10s}}
  # As kube-prometheus-stack, it takes only those with the label of its release.
  serviceMonitorSelector: &release {matchLabels: {release: monitoring-stack}}
  podMonitorSelector: *release
  ruleSelector: *release
  serviceMonitorNamespaceSelector: {}
  podMonitorNamespaceSelector: {}
  ruleNamespaceSelector: {}
  alerting: {alertmanagers: [{namespace: monitoring, name: alertmanager, port: http}]}
  storage:
    volumeClaimTemplate:
      spec:
        storageClassName: ${storage_class}
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: 20Gi}}
---
apiVersion: v1
kind: Service
metadata: {name: prometheus, namespace: monitoring, labels: {app.kubernetes.io/name: prometheus}}
spec:
  selector: {app.kubernetes.io/name: prometheus, operator.prometheus.io/name: platform}
  ports: [{name: http, port: 9090, targetPort: web}]
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata: {name: platform, namespace: monitoring, labels: {release: monitoring-stack}}
spec:
  groups: ${alert_rules}
