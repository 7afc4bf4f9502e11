apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources: [alertmanager.yaml, node-exporter.yaml, prometheus.yaml, prometheus-config.yaml, reloading.yaml, rules.yaml]
