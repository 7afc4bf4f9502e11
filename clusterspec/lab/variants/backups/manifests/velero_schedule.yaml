apiVersion: velero.io/v1
kind: Schedule
metadata: {name: {{ name }}, namespace: {{ namespace }}}
spec:
  schedule: 0 2 * * *
  template:
    includedNamespaces: [{{ name }}]
    storageLocation: {{ location }}
    ttl: 168h0m0s
