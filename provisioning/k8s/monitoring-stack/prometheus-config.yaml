apiVersion: v1
kind: ConfigMap
metadata: {name: prometheus, namespace: monitoring}
data:
  prometheus.yaml: |
    # Short, so that a scenario can wait for an alert.
    global: {scrape_interval: 10s, evaluation_interval: 3s}
    rule_files: [/config/*.rules.yaml]
    alerting:
      alertmanagers: [{static_configs: [{targets: ["alertmanager.monitoring.svc:9093"]}]}]
    scrape_configs:
      - job_name: prometheus
        kubernetes_sd_configs: &own [{role: pod, namespaces: {names: [monitoring]}}]
        relabel_configs:
          - {action: keep, source_labels: &port [__meta_kubernetes_pod_label_app_kubernetes_io_name, __meta_kubernetes_pod_container_port_name], regex: prometheus;http}
          - &namespace {source_labels: [__meta_kubernetes_namespace], target_label: namespace}
          - &pod {source_labels: [__meta_kubernetes_pod_name], target_label: pod}
          - &node {source_labels: [__meta_kubernetes_pod_node_name], target_label: node}
      - job_name: alertmanager
        kubernetes_sd_configs: *own
        relabel_configs: [{action: keep, source_labels: *port, regex: alertmanager;http}, *namespace, *pod, *node]
      - job_name: node-exporter
        kubernetes_sd_configs: *own
        relabel_configs: [{action: keep, source_labels: *port, regex: node-exporter;http}, *namespace, *pod, *node]
      - job_name: logs
        kubernetes_sd_configs: *own
        relabel_configs: [{action: keep, source_labels: *port, regex: victoria-logs;http}, *namespace, *pod, *node]
        metric_relabel_configs: &few [{action: keep, source_labels: [__name__], regex: (vl|vlagent|vm_persistentqueue)_.*}]
      - job_name: log-collector
        kubernetes_sd_configs: *own
        relabel_configs: [{action: keep, source_labels: *port, regex: log-collector;http}, *namespace, *pod, *node]
        metric_relabel_configs: *few
      # The results of the pods' probes. The kubelet's other metrics would triple the series.
      - job_name: kubelet
        scrape_interval: 5s
        scheme: https
        metrics_path: /metrics/probes
        authorization: {credentials_file: /var/run/secrets/kubernetes.io/serviceaccount/token}
        tls_config: {ca_file: /var/run/secrets/kubernetes.io/serviceaccount/ca.crt}
        kubernetes_sd_configs: [{role: node}]
        relabel_configs: [{source_labels: [__meta_kubernetes_node_name], target_label: node}]
        metric_relabel_configs: [{action: keep, source_labels: [__name__], regex: prober_probe_total}]
