apiVersion: v1
kind: Namespace
metadata: {name: ledger}
---
# To rotate it, change it in Vault. Reloader then restarts the database and the application.
apiVersion: external-secrets.io/v1beta1
kind: ExternalSecret
metadata: {name: database, namespace: ledger}
spec:
  refreshInterval: 1h
  secretStoreRef: {kind: ClusterSecretStore, name: vault-backend}
  target: {name: database}
  data:
    - {secretKey: password, remoteRef: {key: "${ledger_secret}", property: password}}
