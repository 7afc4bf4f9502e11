apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources: [reloader.yaml, sealed-secrets.yaml]
configMapGenerator:
  # A changed program has another name, and so replaces the pod.
  - {name: reloader, namespace: kube-system, files: [restarter.py]}
