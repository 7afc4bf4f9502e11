apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: registry
  namespace: registry
  annotations:
    cert-manager.io/cluster-issuer: letsencrypt-prod
    # No limit: image layers are large.
    nginx.ingress.kubernetes.io/proxy-body-size: "0"
spec:
  ingressClassName: ${ingress_class}
  tls: [{hosts: ["${registry_host}"], secretName: registry-tls}]
  rules:
    - host: ${registry_host}
      http:
        paths:
          - path: /
            pathType: Prefix
            backend: {service: {name: registry, port: {name: http}}}
          - path: /v2
            pathType: Prefix
            backend: {service: {name: registry, port: {name: hosted}}}
