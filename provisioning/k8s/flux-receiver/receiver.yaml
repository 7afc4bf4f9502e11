apiVersion: notification.toolkit.fluxcd.io/v1
kind: Receiver
metadata: {name: git-server, namespace: flux-system}
spec:
  type: generic
  secretRef: {name: webhook-token}
  resources: [{kind: GitRepository, name: flux-system}]
---
apiVersion: v1
kind: Service
metadata: {name: git-server-receiver, namespace: flux-system}
spec:
  selector: {app: notification-controller}
  ports: [{name: http, port: 80, targetPort: 9292}, {name: health, port: 9440}]
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: git-server-receiver
  namespace: flux-system
  annotations: {cert-manager.io/cluster-issuer: letsencrypt-prod}
spec:
  ingressClassName: ${ingress_class}
  tls: [{hosts: ["${flux_receiver_host}"], secretName: git-server-receiver-tls}]
  rules:
    - host: ${flux_receiver_host}
      http:
        paths:
          - {path: /hook/, pathType: Prefix, backend: {service: {name: git-server-receiver, port: {name: http}}}}
---
# The Receiver answers other paths with the same 404 as the ingress controller, which would not show that it is reachable.
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: git-server-receiver-health
  namespace: flux-system
  annotations: {nginx.ingress.kubernetes.io/rewrite-target: /healthz}
spec:
  ingressClassName: ${ingress_class}
  tls: [{hosts: ["${flux_receiver_host}"], secretName: git-server-receiver-tls}]
  rules:
    - host: ${flux_receiver_host}
      http:
        paths:
          - {path: /, pathType: Prefix, backend: {service: {name: git-server-receiver, port: {name: health}}}}
