# One challenge instead of nine. In the Ingress, external-dns would take the wildcard for a name, and PowerDNS refuse all changes.
apiVersion: cert-manager.io/v1
kind: Certificate
metadata: {name: stand-ins-tls}
spec:
  secretName: stand-ins-tls
  dnsNames: ["*.${domain}"]
  issuerRef: {name: letsencrypt-prod, kind: ClusterIssuer}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: stand-ins}
spec:
  ingressClassName: ${ingress_class}
  tls:
    - secretName: stand-ins-tls
      hosts:
        - jellyfin.${domain}
        - radarr.${domain}
        - sonarr.${domain}
        - prowlarr.${domain}
        - bazarr.${domain}
        - overseerr.${domain}
        - inventree.${domain}
        - guacamole.${domain}
        - paperless-ngx.${domain}
  rules:
    - host: jellyfin.${domain}
      http: {paths: [{path: /, pathType: Prefix, backend: {service: {name: jellyfin, port: {name: http}}}}]}
    - host: radarr.${domain}
      http: {paths: [{path: /, pathType: Prefix, backend: {service: {name: radarr, port: {name: http}}}}]}
    - host: sonarr.${domain}
      http: {paths: [{path: /, pathType: Prefix, backend: {service: {name: sonarr, port: {name: http}}}}]}
    - host: prowlarr.${domain}
      http: {paths: [{path: /, pathType: Prefix, backend: {service: {name: prowlarr, port: {name: http}}}}]}
    - host: bazarr.${domain}
      http: {paths: [{path: /, pathType: Prefix, backend: {service: {name: bazarr, port: {name: http}}}}]}
    - host: overseerr.${domain}
      http: {paths: [{path: /, pathType: Prefix, backend: {service: {name: overseerr, port: {name: http}}}}]}
    - host: inventree.${domain}
      http: {paths: [{path: /, pathType: Prefix, backend: {service: {name: inventree, port: {name: http}}}}]}
    - host: guacamole.${domain}
      http: {paths: [{path: /, pathType: Prefix, backend: {service: {name: guacamole, port: {name: http}}}}]}
    - host: paperless-ngx.${domain}
      http: {paths: [{path: /, pathType: Prefix, backend: {service: {name: paperless-ngx, port: {name: http}}}}]}
