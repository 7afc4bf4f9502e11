apiVersion: v1
kind: ConfigMap
metadata: {name: alertmanager, namespace: observability}
data:
  alertmanager.yaml: |
    route:
      receiver: mail
      group_by: [alertname]
      group_wait: 5s
      routes:
        - {matchers: [alertname="Watchdog"], receiver: heartbeat, group_interval: 1m, repeat_interval: 1m}
        - {matchers: [severity="critical"], receiver: phone}
    receivers:
      - {name: mail, webhook_configs: [{url: "${alert_receiver}"}]}
      - {name: phone, webhook_configs: [{url: "${alert_receiver}"}]}
      - {name: heartbeat, webhook_configs: [{url: "${alert_receiver}"}]}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: prometheus, namespace: observability}
data:
  prometheus.yaml: |
    global: {scrape_interval: 15s, evaluation_interval: 15s}
    rule_files: [/config/*.rules.yaml]
    alerting:
      alertmanagers: [{static_configs: [{targets: ["alertmanager-main.observability.svc:9093"]}]}]
    scrape_configs:
      - job_name: prometheus
        kubernetes_sd_configs: &own [{role: pod, namespaces: {names: [observability]}}]
        relabel_configs:
          - {action: keep, source_labels: &port [__meta_kubernetes_pod_label_app_kubernetes_io_name, __meta_kubernetes_pod_container_port_name], regex: prometheus;http}
          - &namespace {source_labels: [__meta_kubernetes_namespace], target_label: namespace}
          - &pod {source_labels: [__meta_kubernetes_pod_name], target_label: pod}
      - job_name: alertmanager
        kubernetes_sd_configs: *own
        relabel_configs: [{action: keep, source_labels: *port, regex: alertmanager;http}, *namespace, *pod]
      - job_name: machines
        kubernetes_sd_configs: *own
        relabel_configs:
          - {action: keep, source_labels: *port, regex: node-exporter;http}
          - {source_labels: [__meta_kubernetes_pod_node_name], target_label: instance}
          - *namespace
          - *pod
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: prometheus-rules
  namespace: observability
  annotations: {kustomize.toolkit.fluxcd.io/substitute: disabled}
data:
  home.rules.yaml: |
    groups:
      - name: home
        rules:
          - alert: Watchdog
            expr: vector(1)
            labels: {severity: none}
            annotations: {summary: "It always fires: its absence shows that alerts do not arrive."}
          - alert: TargetDown
            expr: up == 0
            for: 1m
            labels: {severity: warning}
            annotations: {summary: "{{ $labels.instance }} of the job {{ $labels.job }} cannot be scraped"}
          - alert: MemoryExhausted
            expr: node_memory_MemAvailable_bytes / node_memory_MemTotal_bytes < 0.01
            for: 5m
            labels: {severity: critical}
            annotations: {summary: "{{ $labels.instance }} has no free memory"}
          - alert: DiskFull
            expr: node_filesystem_avail_bytes / node_filesystem_size_bytes < 0.01
            for: 5m
            labels: {severity: critical}
            annotations: {summary: "{{ $labels.mountpoint }} of {{ $labels.instance }} is full"}
          - alert: ConfigurationRejected
            expr: prometheus_config_last_reload_successful == 0 or alertmanager_config_last_reload_successful == 0
            labels: {severity: critical}
            annotations: {summary: "{{ $labels.job }} has rejected its configuration, and would not start again"}
