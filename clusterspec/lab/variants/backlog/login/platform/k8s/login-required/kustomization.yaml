# Puts every Ingress of an application behind the login of ../login, and lets only the ingress controller reach its pods.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources: [policy.yaml]
patches:
  - target: {kind: Ingress}
    patch: |
      apiVersion: networking.k8s.io/v1
      kind: Ingress
      metadata:
        name: any
        annotations:
          nginx.ingress.kubernetes.io/auth-url: http://oauth2-proxy.login.svc.cluster.local/oauth2/auth
          nginx.ingress.kubernetes.io/auth-signin: https://login.${domain}/oauth2/start?rd=https://$host$escaped_request_uri
