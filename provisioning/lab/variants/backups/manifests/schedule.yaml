apiVersion: postgresql.cnpg.io/v1
kind: ScheduledBackup
metadata: {name: nightly, namespace: {{ store.NAMESPACE }}}
spec:
  # The first field is the second.
  schedule: "0 0 3 * * *"
  immediate: true
  backupOwnerReference: self
  cluster: {name: {{ name }}}
  method: plugin
  pluginConfiguration: {name: barman-cloud.cloudnative-pg.io}
