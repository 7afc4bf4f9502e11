"""The ``settings`` key in the JSON of ``clusterspec check``: the discovered inventory plus user settings.

`check` does not require an inventory file, so one is inferred from the cluster's objects.
"""

import argparse
from dataclasses import replace
from itertools import starmap
from pathlib import Path

lazy from clusterspec.check.health import Snapshot
lazy from clusterspec.cli.discovery import survey
lazy from clusterspec.cli.discovery.draft import DiscoverySources
lazy from clusterspec.cli.user_settings import UserSettings
lazy from clusterspec.cli.workflows.checking import ClusterCheck
lazy from clusterspec.target.inventory import InventoryErrors, ParsedInventory
lazy from clusterspec.target.inventory.cluster import PromisedBackup
lazy from clusterspec.target.inventory.write import flatten_inventory


def discover_settings(
    args: argparse.Namespace, check: ClusterCheck, snapshot: Snapshot, version: str
) -> dict[str, str]:
    """Return the flattened inventory. No verdict needs it, so it is discovered only for full JSON output."""
    if args.output != "json" or args.short:
        return {}
    sources = DiscoverySources(check.access.path, check.api.vantage, Path("check.toml").absolute())
    try:
        return flatten_inventory(
            apply_user_settings(survey.infer_inventory(sources, snapshot, version), check.owner)
        )
    except InventoryErrors:
        return {}  # an invalid inferred inventory must not fail the check


def apply_user_settings(inventory: ParsedInventory, owner: UserSettings) -> ParsedInventory:
    """Apply the user's settings to a discovered inventory."""
    expectations = owner.expectations
    cluster = replace(
        inventory.cluster,
        optional_nodes=expectations.optional_nodes,
        idle_workloads=(*inventory.cluster.idle_workloads, *expectations.idle_workloads),
        operators=tuple(path.absolute() for path in expectations.operator_files),
        promised_backups=tuple(starmap(PromisedBackup, expectations.promised_backups.items())),
        disabled_rules=tuple(sorted(expectations.disabled)),
    )
    return replace(inventory, cluster=cluster, accepted=owner.accepted)
