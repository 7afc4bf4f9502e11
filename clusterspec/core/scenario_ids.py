"""Ids of the shipped scenarios that commands treat specially. Importing them does not load pytest."""

POD_DRY_RUN = "next-pods-admitted"
"""Dry-runs the next pod of every workload in the cluster."""
NEED_SECRETS = ("backups-work", "moved-pods-start")
"""Make no claim without the Secrets of backups and workloads, which the read-only role may not read."""
