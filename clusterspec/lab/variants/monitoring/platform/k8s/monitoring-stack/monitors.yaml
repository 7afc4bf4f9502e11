apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata: {name: prometheus, namespace: monitoring, labels: {release: monitoring-stack}}
spec:
  selector: {matchLabels: {app.kubernetes.io/name: prometheus}}
  endpoints: [{port: http, relabelings: [{sourceLabels: [__meta_kubernetes_pod_node_name], targetLabel: node}]}]
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata: {name: alertmanager, namespace: monitoring, labels: {release: monitoring-stack}}
spec:
  selector: {matchLabels: {app.kubernetes.io/name: alertmanager}}
  endpoints: [{port: http, relabelings: [{sourceLabels: [__meta_kubernetes_pod_node_name], targetLabel: node}]}]
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata: {name: logs, namespace: monitoring, labels: {release: monitoring-stack}}
spec:
  selector: {matchLabels: {app.kubernetes.io/name: victoria-logs}}
  endpoints: [{port: http, relabelings: [{sourceLabels: [__meta_kubernetes_pod_node_name], targetLabel: node}]}]
---
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata: {name: node-exporter, namespace: monitoring, labels: {release: monitoring-stack}}
spec:
  selector: {matchLabels: {app.kubernetes.io/name: node-exporter}}
  jobLabel: app.kubernetes.io/name
  podMetricsEndpoints: [{port: http, relabelings: [{sourceLabels: [__meta_kubernetes_pod_node_name], targetLabel: node}]}]
---
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata: {name: log-collector, namespace: monitoring, labels: {release: monitoring-stack}}
spec:
  selector: {matchLabels: {app.kubernetes.io/name: log-collector}}
  jobLabel: app.kubernetes.io/name
  podMetricsEndpoints: [{port: http, relabelings: [{sourceLabels: [__meta_kubernetes_pod_node_name], targetLabel: node}]}]
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata: {name: kubelet, namespace: monitoring, labels: {release: monitoring-stack}}
spec:
  # The operator keeps this Service, with the nodes as its endpoints.
  namespaceSelector: {matchNames: [kube-system]}
  selector: {matchLabels: {app.kubernetes.io/name: kubelet}}
  endpoints:
    - port: https-metrics
      scheme: https
      path: /metrics/probes
      interval: 5s
      honorLabels: true
      bearerTokenFile: /var/run/secrets/kubernetes.io/serviceaccount/token
      tlsConfig: {caFile: /var/run/secrets/kubernetes.io/serviceaccount/ca.crt}
      metricRelabelings: [{action: keep, sourceLabels: [__name__], regex: prober_probe_total}]
