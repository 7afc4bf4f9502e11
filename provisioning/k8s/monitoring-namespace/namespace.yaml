apiVersion: v1
kind: Namespace
metadata:
  name: monitoring
  # The exporters and collectors read files of their nodes.
  labels: {pod-security.kubernetes.io/enforce: privileged}
