apiVersion: v1
kind: Namespace
metadata: {name: {{ namespace }}}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata: {name: {{ name }}, namespace: {{ namespace }}}
spec:
  secretName: {{ name }}
  duration: 8760h
  renewBefore: 720h
  commonName: {{ service }}.{{ namespace }}.svc
  dnsNames: {{ names | tojson }}
  ipAddresses: [127.0.0.1]
  privateKey: {algorithm: ECDSA}
  issuerRef: {name: {{ issuer }}, kind: ClusterIssuer}
