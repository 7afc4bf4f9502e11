# Further paths of the registry's host, whose own Ingress asks for the certificate.
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: caches, namespace: registry}
spec:
  ingressClassName: ${ingress_class}
  tls: [{hosts: ["${registry_host}"], secretName: registry-tls}]
  rules:
    - host: ${registry_host}
      http:
        paths:
          - path: /ghcr-proxy
            pathType: Prefix
            backend: {service: {name: caches, port: {name: ghcr}}}
          - path: /quay-proxy
            pathType: Prefix
            backend: {service: {name: caches, port: {name: quay}}}
          - path: /registry-k8s-io-proxy
            pathType: Prefix
            backend: {service: {name: caches, port: {name: registry-k8s-io}}}
