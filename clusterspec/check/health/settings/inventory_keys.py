"""Converts the ``[cluster]`` keys that configure the health rules."""

from clusterspec.check.health.settings.expectations import Expectations
from clusterspec.target.inventory.cluster import Cluster


def expectations_of(cluster: Cluster) -> Expectations:
    """Convert the `[cluster]` table to the settings that health rules read.

    `promised_backups` lists the data that must have a recent backup. If a pattern is listed twice, the shortest
    `max_age` applies.
    """
    longest_first = sorted(cluster.promised_backups, key=lambda backup: -backup.max_age)
    return Expectations(
        optional_nodes=cluster.optional_nodes,
        idle_workloads=cluster.idle_workloads,
        operator_files=cluster.operators,
        disabled=frozenset(cluster.disabled_rules),
        promised_backups={backup.data: backup.max_age for backup in longest_first},
        failure_domains=cluster.failure_domains,
    )
