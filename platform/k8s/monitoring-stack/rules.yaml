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
