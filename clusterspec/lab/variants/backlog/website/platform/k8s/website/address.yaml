apiVersion: v1
kind: Namespace
metadata: {name: website}
---
# The parent zone has `_acme-challenge` as an alias of a name in the cluster's zone, so cert-manager needs no key for it.
apiVersion: cert-manager.io/v1
kind: ClusterIssuer
metadata: {name: letsencrypt-parent}
spec:
  acme:
    server: ${acme_directory}
    caBundle: ${acme_authority}
    privateKeySecretRef: {name: letsencrypt-parent-key}
    solvers:
      - dns01:
          cnameStrategy: Follow
          rfc2136:
            nameserver: ${dns_vip}:53
            tsigKeyName: ${tsig_key_name}
            tsigAlgorithm: HMACSHA256
            tsigSecretSecretRef: {name: powerdns-tsig, key: TSIG_KEY}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata: {name: website, namespace: website}
spec:
  secretName: website-tls
  dnsNames: ["${parent_domain}"]
  issuerRef: {name: letsencrypt-parent, kind: ClusterIssuer}
---
apiVersion: v1
kind: Service
metadata: {name: website, namespace: website}
spec:
  selector: {app.kubernetes.io/name: website}
  ports: [{name: http, port: 80, targetPort: http}]
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: website, namespace: website}
spec:
  ingressClassName: ${ingress_class}
  tls: [{hosts: ["${parent_domain}"], secretName: website-tls}]
  rules:
    - host: ${parent_domain}
      http:
        paths:
          - {path: /, pathType: Prefix, backend: {service: {name: website, port: {name: http}}}}
