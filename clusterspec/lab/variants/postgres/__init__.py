"""The `postgres` variant: a CloudNativePG database with backups to an S3 store."""
