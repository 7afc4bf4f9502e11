apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources: [namespace.yaml, alertmanager.yaml, node-exporter.yaml, prometheus.yaml, configuration.yaml, route.yaml]
