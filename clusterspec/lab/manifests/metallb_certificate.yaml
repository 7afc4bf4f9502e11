# The chart defines this Secret without data. Helm adopts the existing Secret and keeps its data.
apiVersion: v1
kind: Secret
metadata: {name: metallb-webhook-cert, namespace: metallb-system}
data:
  ca.crt: {{ ca_crt }}
  ca.key: {{ ca_key }}
  tls.crt: {{ tls_crt }}
  tls.key: {{ tls_key }}
