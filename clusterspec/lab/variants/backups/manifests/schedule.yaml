apiVersion: postgresql.cnpg.io/v1
kind: ScheduledBackup
metadata: {name: nightly, namespace: {{ store.NAMESPACE }}}
spec:
  # This cron expression has six fields; the first is seconds.
  schedule: "0 0 3 * * *"
  immediate: true
  backupOwnerReference: self
  cluster: {name: {{ name }}}
  method: plugin
  pluginConfiguration: {name: barman-cloud.cloudnative-pg.io}
