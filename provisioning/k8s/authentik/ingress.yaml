apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: identity
  namespace: identity
  annotations: {cert-manager.io/cluster-issuer: letsencrypt-prod}
spec:
  ingressClassName: ${ingress_class}
  tls: [{hosts: ["${identity_host}"], secretName: identity-tls}]
  rules:
    - host: ${identity_host}
      http:
        paths:
          - {path: /, pathType: Prefix, backend: {service: {name: identity, port: {name: http}}}}
