apiVersion: v1
kind: Namespace
metadata: {name: identity}
---
apiVersion: generators.external-secrets.io/v1alpha1
kind: Password
metadata: {name: identity-admin, namespace: identity}
spec: {length: 32, digits: 8, symbols: 0, noUpper: false, allowRepeat: true}
---
apiVersion: external-secrets.io/v1beta1
kind: ExternalSecret
metadata: {name: identity-admin, namespace: identity}
spec:
  # Each refresh generates a new value, which would invalidate stored copies: so, only after a year.
  refreshInterval: 8760h
  target:
    name: identity-admin
    template: {engineVersion: v2, data: {"password": "{{ .password }}", "username": "admin"}}
  dataFrom:
    - sourceRef:
        generatorRef: {apiVersion: generators.external-secrets.io/v1alpha1, kind: Password, name: identity-admin}
