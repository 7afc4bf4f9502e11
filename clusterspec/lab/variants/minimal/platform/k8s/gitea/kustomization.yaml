# Flux generates this file in the full lab.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources: [gitea.yaml]
