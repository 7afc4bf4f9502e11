# The program of every application, for the namespaces that have one.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
configMapGenerator:
  - {name: web-server, files: [server.py]}
