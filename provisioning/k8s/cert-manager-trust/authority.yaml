apiVersion: cert-manager.io/v1
kind: ClusterIssuer
metadata: {name: cluster-ca-bootstrap}
spec: {selfSigned: {}}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata: {name: cluster-root-ca, namespace: cert-manager}
spec:
  isCA: true
  commonName: cluster-root-ca
  secretName: cluster-root-ca-secret
  duration: 87600h
  # The platform's RSA key of 4096 bits takes up to half a minute here, and Vault waits for it.
  privateKey: {algorithm: ECDSA, size: 384}
  issuerRef: {name: cluster-ca-bootstrap, kind: ClusterIssuer}
---
apiVersion: cert-manager.io/v1
kind: ClusterIssuer
metadata: {name: cluster-internal-ca}
spec:
  ca: {secretName: cluster-root-ca-secret}
