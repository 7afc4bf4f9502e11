apiVersion: gateway.networking.k8s.io/v1
kind: GatewayClass
metadata: {name: traefik-public, labels: {reach: public}}
spec: {controllerName: traefik.io/gateway-controller}
---
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata:
  name: public
  namespace: edge
  annotations: {external-dns.alpha.kubernetes.io/target: public.orchard.example.net}
spec:
  gatewayClassName: traefik-public
  listeners:
    - {name: http, protocol: HTTP, port: 80, hostname: "*.orchard.example.net"}
    - name: https
      protocol: HTTPS
      port: 443
      hostname: "*.orchard.example.net"
      tls: {certificateRefs: [{name: orchard-certificate}]}
      allowedRoutes: {namespaces: {from: All}}
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {name: public-to-https, namespace: edge}
spec:
  parentRefs: [{name: public, sectionName: http}]
  rules:
    - filters: [{type: RequestRedirect, requestRedirect: {scheme: https, statusCode: 301}}]
---
apiVersion: gateway.networking.k8s.io/v1
kind: GatewayClass
metadata: {name: traefik-internal, labels: {reach: internal}}
spec: {controllerName: traefik.io/gateway-controller}
---
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata:
  name: internal
  namespace: edge
  annotations: {external-dns.alpha.kubernetes.io/target: internal.orchard.example.net}
spec:
  gatewayClassName: traefik-internal
  listeners:
    - {name: http, protocol: HTTP, port: 80, hostname: "*.orchard.example.net"}
    - name: https
      protocol: HTTPS
      port: 443
      hostname: "*.orchard.example.net"
      tls: {certificateRefs: [{name: orchard-certificate}]}
      allowedRoutes: {namespaces: {from: All}}
    - name: passthrough
      protocol: TLS
      port: 443
      hostname: nas.orchard.example.net
      tls: {mode: Passthrough}
      allowedRoutes: {namespaces: {from: All}}
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {name: internal-to-https, namespace: edge}
spec:
  parentRefs: [{name: internal, sectionName: http}]
  rules:
    - filters: [{type: RequestRedirect, requestRedirect: {scheme: https, statusCode: 301}}]
