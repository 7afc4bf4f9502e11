apiVersion: external-secrets.io/v1beta1
kind: ClusterSecretStore
metadata: {name: vault-backend}
spec:
  provider:
    vault:
      server: https://instance.vault.svc.cluster.local:8200
      path: ${vault_engine}
      version: v2
      caProvider: {type: Secret, name: vault-internal-tls, namespace: vault, key: ca.crt}
      auth:
        kubernetes:
          mountPath: ${vault_login}
          role: external-secrets
          serviceAccountRef: {name: external-secrets, namespace: external-secrets-system, audiences: ["${vault_audience}"]}
