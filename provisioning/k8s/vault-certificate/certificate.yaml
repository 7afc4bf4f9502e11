apiVersion: v1
kind: Namespace
metadata: {name: vault}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata: {name: vault-internal-tls, namespace: vault}
spec:
  secretName: vault-internal-tls
  duration: 8760h
  renewBefore: 720h
  commonName: instance.vault.svc
  dnsNames:
    - instance
    - instance.vault
    - instance.vault.svc
    - instance.vault.svc.cluster.local
    - instance-0.vault.svc
    - instance-0.vault.svc.cluster.local
    - instance-1.vault.svc
    - instance-1.vault.svc.cluster.local
    - instance-2.vault.svc
    - instance-2.vault.svc.cluster.local
    - localhost
  ipAddresses: [127.0.0.1]
  privateKey: {algorithm: ECDSA}
  issuerRef: {name: cluster-internal-ca, kind: ClusterIssuer}
