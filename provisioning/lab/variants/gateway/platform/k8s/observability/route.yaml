apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {name: prometheus, namespace: observability}
spec:
  parentRefs: [{name: internal, namespace: edge, sectionName: https}]
  hostnames: [metrics.orchard.example.net]
  rules:
    - backendRefs: [{name: prometheus-server, port: 9090}]
