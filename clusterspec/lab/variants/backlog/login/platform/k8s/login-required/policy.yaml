apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: login-required}
spec:
  podSelector: {}
  ingress:
    - from:
        - namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: ingress-system}}
        - podSelector: {}
