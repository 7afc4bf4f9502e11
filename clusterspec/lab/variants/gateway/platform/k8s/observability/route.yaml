apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {name: prometheus, namespace: observability}
spec:
  parentRefs: [{name: internal, namespace: edge, sectionName: https}]
  hostnames: [metrics.orchard.example.net]
  rules:
    # This build of Prometheus has no user interface.
    - matches: [{path: {type: PathPrefix, value: /api}}, {path: {type: Exact, value: /-/healthy}}]
      backendRefs: [{name: prometheus-server, port: 9090}]
