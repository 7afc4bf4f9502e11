"""The `backups` variant: Velero, K8up and CloudNativePG's barman-cloud plugin, with an S3 store."""
