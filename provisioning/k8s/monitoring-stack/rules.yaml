apiVersion: v1
kind: ConfigMap
metadata:
  name: prometheus-rules
  namespace: monitoring
  annotations: {kustomize.toolkit.fluxcd.io/substitute: disabled}
data:
  platform.rules.yaml: |
    groups:
      - name: platform
        rules:
          - alert: Watchdog
            expr: vector(1)
            labels: {severity: none}
            annotations: {summary: "It always fires: its absence shows that alerts do not arrive."}
          # The kubelet counts failed probes. A series that is new has no value of a minute ago.
          - alert: PodNotAlive
            expr: |
              max by (namespace, pod, container) (
                prober_probe_total{probe_type="Liveness", result="failed"}
                - (prober_probe_total offset 1m or 0 * prober_probe_total)
              ) >= 3
            labels: {severity: warning}
            annotations: {summary: "{{ $labels.namespace }}/{{ $labels.pod }} fails its liveness probe"}
          - alert: TargetDown
            expr: up == 0
            for: 10s
            labels: {severity: warning}
            annotations: {summary: "{{ $labels.instance }} of the job {{ $labels.job }} cannot be scraped"}
          # A target that discovery has lost is not down: it has no series at all.
          - alert: TargetsAbsent
            expr: |
              absent(up{job="alertmanager"}) or absent(up{job="kubelet"})
              or absent(up{job="logs"}) or absent(up{job="node-exporter"})
            for: 10s
            labels: {severity: warning}
            annotations: {summary: "The job {{ $labels.job }} has no target"}
          - alert: PrometheusRuleFailures
            expr: |
              prometheus_rule_evaluation_failures_total
              - (prometheus_rule_evaluation_failures_total offset 30s or 0 * prometheus_rule_evaluation_failures_total) > 0
            labels: {severity: warning}
            annotations: {summary: "A rule of {{ $labels.rule_group }} cannot be evaluated"}
          - alert: PrometheusBadConfig
            expr: prometheus_config_last_reload_successful == 0
            labels: {severity: critical}
            annotations: {summary: "Prometheus has rejected its configuration, and would not start again"}
          - alert: AlertmanagerFailedReload
            expr: alertmanager_config_last_reload_successful == 0
            labels: {severity: critical}
            annotations: {summary: "Alertmanager has rejected its configuration, and would not start again"}
          - alert: AlertmanagerFailedToSendAlerts
            expr: increase(alertmanager_notification_requests_failed_total[2m]) > 0
            labels: {severity: warning}
            annotations: {summary: "Notifications by {{ $labels.integration }} fail"}
          - alert: StoreFull
            expr: vl_storage_is_read_only == 1
            labels: {severity: critical}
            annotations: {summary: "The log store has no free space, and accepts no line"}
          - alert: CollectorMissing
            expr: count by (node) (up{job="kubelet"}) unless on (node) up{job="log-collector"}
            for: 10s
            labels: {severity: warning}
            annotations: {summary: "{{ $labels.node }} has no log collector"}
          - alert: LogsRateLimited
            expr: |
              vlagent_remotewrite_rate_limit_reached_total
              - (vlagent_remotewrite_rate_limit_reached_total offset 2m or 0 * vlagent_remotewrite_rate_limit_reached_total) > 0
            labels: {severity: warning}
            annotations: {summary: "The log collector on {{ $labels.node }} holds lines back"}
