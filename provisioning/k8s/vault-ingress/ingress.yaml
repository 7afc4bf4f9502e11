apiVersion: cert-manager.io/v1
kind: Certificate
metadata: {name: vault-ingress-tls, namespace: vault}
spec:
  secretName: vault-ingress-tls
  dnsNames: ["${vault_host}"]
  issuerRef: {name: letsencrypt-prod, kind: ClusterIssuer}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: vault
  namespace: vault
  annotations:
    cert-manager.io/cluster-issuer: letsencrypt-prod
    # TLS to the servers too, verified with the internal authority and the name in their certificate.
    nginx.ingress.kubernetes.io/backend-protocol: HTTPS
    nginx.ingress.kubernetes.io/proxy-ssl-secret: vault/vault-internal-tls
    nginx.ingress.kubernetes.io/proxy-ssl-verify: "on"
    nginx.ingress.kubernetes.io/proxy-ssl-name: instance.vault.svc
    nginx.ingress.kubernetes.io/proxy-ssl-server-name: "on"
spec:
  ingressClassName: ${ingress_class}
  tls: [{hosts: ["${vault_host}"], secretName: vault-ingress-tls}]
  rules:
    - host: ${vault_host}
      http:
        paths:
          - {path: /, pathType: Prefix, backend: {service: {name: instance, port: {name: https}}}}
