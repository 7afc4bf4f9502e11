# Only the requests of the service account in deploy/rbac are logged: they are few, so the log costs nothing.
apiVersion: audit.k8s.io/v1
kind: Policy
omitStages: [RequestReceived]
rules:
  - level: Metadata
    userGroups: ["system:serviceaccounts:clusterspec"]
