# What the test website has in place of its two Ingresses.
apiVersion: cert-manager.io/v1
kind: Certificate
metadata: {name: website, namespace: test-app}
spec:
  secretName: website-tls
  dnsNames: ["${test_app_host}"]
  issuerRef: {name: letsencrypt-prod, kind: ClusterIssuer}
---
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {name: website, namespace: test-app}
spec:
  gatewayClassName: traefik
  # As in Traefik's chart, the ports are those of its entry points. Its Service has them at 80 and 443.
  listeners:
    - {name: http, protocol: HTTP, port: 8000, hostname: "${test_app_host}"}
    - {name: https, protocol: HTTPS, port: 8443, hostname: "${test_app_host}", tls: {certificateRefs: [{name: website-tls}]}}
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {name: to-https, namespace: test-app}
spec:
  parentRefs: [{name: website, sectionName: http}]
  hostnames: ["${test_app_host}"]
  rules:
    - filters: [{type: RequestRedirect, requestRedirect: {scheme: https, statusCode: 301}}]
---
apiVersion: traefik.io/v1alpha1
kind: Middleware
metadata: {name: members, namespace: test-app}
spec:
  forwardAuth: {address: "${userinfo}"}
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {name: test-web-server, namespace: test-app}
spec:
  parentRefs: [{name: website, sectionName: https}]
  hostnames: ["${test_app_host}"]
  rules:
    - backendRefs: [{name: test-web-server, port: 80}]
    - matches: [{path: {type: PathPrefix, value: /members}}]
      filters: [{type: ExtensionRef, extensionRef: {group: traefik.io, kind: Middleware, name: members}}]
      backendRefs: [{name: test-web-server, port: 80}]
