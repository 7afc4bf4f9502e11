apiVersion: v1
kind: Secret
type: kubernetes.io/tls
metadata: {name: metrics-server-serving, namespace: kube-system}
data:
  tls.crt: {{ certificate }}
  tls.key: {{ key }}
