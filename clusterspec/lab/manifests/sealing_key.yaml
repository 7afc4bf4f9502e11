apiVersion: v1
kind: Secret
type: kubernetes.io/tls
metadata:
  name: sealed-secrets-key
  namespace: {{ namespace }}
  labels: {sealedsecrets.bitnami.com/sealed-secrets-key: active}
data: {{ data | tojson }}
