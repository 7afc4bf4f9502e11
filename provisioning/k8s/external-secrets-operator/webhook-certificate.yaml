# Helm would create the chart's Certificate after the pod that mounts its Secret. This one is issued while Helm still
# installs the resource definitions.
apiVersion: cert-manager.io/v1
kind: Issuer
metadata: {name: external-secrets-selfsigned-issuer, namespace: external-secrets-system}
spec: {selfSigned: {}}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata: {name: external-secrets-webhook, namespace: external-secrets-system}
spec:
  secretName: external-secrets-webhook
  commonName: external-secrets-webhook
  dnsNames:
    - external-secrets-webhook
    - external-secrets-webhook.external-secrets-system
    - external-secrets-webhook.external-secrets-system.svc
  duration: 8760h0m0s
  # An RSA key takes seconds on a busy node.
  privateKey: {algorithm: ECDSA}
  issuerRef: {name: external-secrets-selfsigned-issuer}
