apiVersion: v1
kind: Namespace
metadata: {name: nix-cache}
---
apiVersion: bitnami.com/v1alpha1
kind: SealedSecret
metadata: {name: attic-jwt-token, namespace: nix-cache}
spec:
  # Each lab has a key pair of its own, so layer 00 has sealed the value.
  encryptedData:
    jwt-token: ${attic_sealed}
