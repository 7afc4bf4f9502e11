apiVersion: v1
kind: ConfigMap
metadata: {name: cluster-internal-ca-bundle, namespace: cert-manager}
data:
  ca-certificates.crt: ${internal_roots}
