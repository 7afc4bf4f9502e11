# The values that Flux substitutes for the variables in the repository's manifests.
apiVersion: v1
kind: ConfigMap
metadata:
  name: cluster-settings
  namespace: flux-system
  # A change is applied at once.
  labels: {reconcile.fluxcd.io/watch: Enabled}
data: {{ settings | tojson }}
---
# Flux' access to the Git server.
apiVersion: v1
kind: Secret
metadata: {name: flux-system, namespace: flux-system}
data: {{ access | tojson }}
