apiVersion: cert-manager.io/v1
kind: ClusterIssuer
metadata: {name: public-acme}
spec:
  acme:
    server: ${acme_directory}
    caBundle: ${acme_authority}
    privateKeySecretRef: {name: public-acme-account}
    solvers:
      - dns01:
          rfc2136:
            nameserver: 203.0.113.30:53
            tsigKeyName: acme-challenges
            tsigAlgorithm: HMACSHA256
            tsigSecretSecretRef: {name: dns-provider, key: key}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata: {name: orchard, namespace: edge}
spec:
  secretName: orchard-certificate
  dnsNames: ["*.orchard.example.net"]
  privateKey: {algorithm: ECDSA}
  issuerRef: {name: public-acme, kind: ClusterIssuer}
