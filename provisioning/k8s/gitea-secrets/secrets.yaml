apiVersion: external-secrets.io/v1beta1
kind: ExternalSecret
metadata: {name: gitea-oauth-client-secret, namespace: gitea}
spec:
  # The platform has 24 h. Short, so that a scenario can wait for a refresh.
  refreshInterval: 30s
  secretStoreRef: {kind: ClusterSecretStore, name: vault-backend}
  target: {name: gitea-oauth-client-secret}
  data:
    - {secretKey: key, remoteRef: {key: sso/gitea, property: client_id}}
    - {secretKey: secret, remoteRef: {key: sso/gitea, property: client_secret}}
---
apiVersion: generators.external-secrets.io/v1alpha1
kind: Password
metadata: {name: gitea-admin-password, namespace: gitea}
spec: {length: 24, digits: 8, symbols: 0, noUpper: false, allowRepeat: true}
---
apiVersion: external-secrets.io/v1beta1
kind: ExternalSecret
metadata: {name: gitea-admin-password, namespace: gitea}
spec:
  # Each refresh generates a new value, which would invalidate stored copies: so, only after a year.
  refreshInterval: 8760h
  target:
    name: gitea-admin-password
    template: {engineVersion: v2, data: {"password": "{{ .password }}", "username": "gitea-admin"}}
  dataFrom:
    - sourceRef:
        generatorRef: {apiVersion: generators.external-secrets.io/v1alpha1, kind: Password, name: gitea-admin-password}
