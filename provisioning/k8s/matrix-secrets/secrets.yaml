apiVersion: external-secrets.io/v1beta1
kind: ExternalSecret
metadata: {name: matrix-oauth-client-secret, namespace: matrix}
spec:
  # The platform has 24 h. Short, so that a scenario can wait for a refresh.
  refreshInterval: 30s
  secretStoreRef: {kind: ClusterSecretStore, name: vault-backend}
  target: {name: matrix-oauth-client-secret}
  data:
    - {secretKey: client_id, remoteRef: {key: sso/matrix, property: client_id}}
    - {secretKey: client_secret, remoteRef: {key: sso/matrix, property: client_secret}}
---
# 43 characters of base64 are the 32 bytes of Synapse's signing key.
apiVersion: generators.external-secrets.io/v1alpha1
kind: Password
metadata: {name: synapse-signing-key, namespace: matrix}
spec: {length: 43, digits: 8, symbols: 0, noUpper: false, allowRepeat: true}
---
apiVersion: external-secrets.io/v1beta1
kind: ExternalSecret
metadata: {name: synapse-signing-key, namespace: matrix}
spec:
  # Each refresh generates a new value, which would invalidate stored copies: so, only after a year.
  refreshInterval: 8760h
  target:
    name: synapse-signing-key
    template: {engineVersion: v2, data: {"signing.key": "ed25519 a_lab {{ .password }}"}}
  dataFrom:
    - sourceRef:
        generatorRef: {apiVersion: generators.external-secrets.io/v1alpha1, kind: Password, name: synapse-signing-key}
---
apiVersion: generators.external-secrets.io/v1alpha1
kind: Password
metadata: {name: synapse-registration-secret, namespace: matrix}
spec: {length: 32, digits: 8, symbols: 0, noUpper: false, allowRepeat: true}
---
apiVersion: external-secrets.io/v1beta1
kind: ExternalSecret
metadata: {name: synapse-registration-secret, namespace: matrix}
spec:
  # Each refresh generates a new value, which would invalidate stored copies: so, only after a year.
  refreshInterval: 8760h
  target:
    name: synapse-registration-secret
    template: {engineVersion: v2, data: {"secret": "{{ .password }}"}}
  dataFrom:
    - sourceRef:
        generatorRef: {apiVersion: generators.external-secrets.io/v1alpha1, kind: Password, name: synapse-registration-secret}
---
apiVersion: generators.external-secrets.io/v1alpha1
kind: Password
metadata: {name: synapse-macaroon-secret, namespace: matrix}
spec: {length: 32, digits: 8, symbols: 0, noUpper: false, allowRepeat: true}
---
apiVersion: external-secrets.io/v1beta1
kind: ExternalSecret
metadata: {name: synapse-macaroon-secret, namespace: matrix}
spec:
  # Each refresh generates a new value, which would invalidate stored copies: so, only after a year.
  refreshInterval: 8760h
  target:
    name: synapse-macaroon-secret
    template: {engineVersion: v2, data: {"secret": "{{ .password }}"}}
  dataFrom:
    - sourceRef:
        generatorRef: {apiVersion: generators.external-secrets.io/v1alpha1, kind: Password, name: synapse-macaroon-secret}
