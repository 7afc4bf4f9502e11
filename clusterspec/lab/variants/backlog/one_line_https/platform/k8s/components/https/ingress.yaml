# Of the default class. kustomization.yaml replaces each `service`, and the name.
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: https
  annotations: {cert-manager.io/cluster-issuer: letsencrypt-prod}
spec:
  tls: [{hosts: ["service.${domain}"], secretName: service.tls}]
  rules:
    - host: service.${domain}
      http:
        paths:
          - {path: /, pathType: Prefix, backend: {service: {name: service, port: {number: 80}}}}
