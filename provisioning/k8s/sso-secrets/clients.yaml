apiVersion: external-secrets.io/v1beta1
kind: ExternalSecret
metadata: {name: identity-clients, namespace: identity}
spec:
  # The platform has 24 h. Short, so that a scenario can wait for a refresh.
  refreshInterval: 30s
  secretStoreRef: {kind: ClusterSecretStore, name: vault-backend}
  target: {name: identity-clients}
  data: ${clients}
---
apiVersion: external-secrets.io/v1beta1
kind: ExternalSecret
metadata: {name: vault-oauth-client-secret, namespace: vault}
spec:
  # The platform has 24 h. Short, so that a scenario can wait for a refresh.
  refreshInterval: 30s
  secretStoreRef: {kind: ClusterSecretStore, name: vault-backend}
  target: {name: vault-oauth-client-secret}
  data:
    - {secretKey: client_id, remoteRef: {key: sso/vault, property: client_id}}
    - {secretKey: client_secret, remoteRef: {key: sso/vault, property: client_secret}}
