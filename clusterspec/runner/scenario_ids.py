"""Ids of the shipped scenarios that ``clusterspec verify`` treats specially. Importing them does not load pytest."""

POD_DRY_RUN = "next-pods-admitted"
"""Dry-runs the next pod of every workload in the cluster."""
