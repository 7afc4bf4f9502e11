apiVersion: v1
kind: ConfigMap
metadata: {name: cluster-internal-ca-bundle, namespace: test-app}
data:
  ca-certificates.crt: ${internal_roots}
