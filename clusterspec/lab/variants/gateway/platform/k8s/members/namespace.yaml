apiVersion: v1
kind: Namespace
metadata: {name: members}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: public-roots}
data:
  ca.crt: ${public_roots}
