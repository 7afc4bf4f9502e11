apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {name: keycloak, namespace: accounts}
spec:
  parentRefs: [{name: public, namespace: edge, sectionName: https}]
  hostnames: [id.orchard.example.net]
  rules:
    - backendRefs: [{name: keycloak, port: 80}]
