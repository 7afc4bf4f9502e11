apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: stand-ins
  annotations: {cert-manager.io/cluster-issuer: letsencrypt-prod}
spec:
  ingressClassName: ${ingress_class}
  # One challenge instead of nine.
  tls: [{hosts: ["*.${domain}"], secretName: stand-ins-tls}]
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
