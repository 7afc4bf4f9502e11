apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources: [controller.yaml]
configMapGenerator: [{name: tofu-controller, namespace: flux-system, files: [conditions.py]}]
