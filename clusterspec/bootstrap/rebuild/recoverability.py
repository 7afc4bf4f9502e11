"""Assesses whether the cluster's data can be restored, and detects regressions since the plan was made.

The assessment is part of the plan that the user confirms before `clusterspec rebuild` destroys a cluster. A row is
one entry, such as a PVC or a database, in the table that `clusterspec backups` prints.
"""

from collections.abc import Iterator, Mapping
from typing import Any

from clusterspec.bootstrap.rebuild import live, restore_needs
from clusterspec.bootstrap.rebuild.host_locations import AddressMap
from clusterspec.check import health
from clusterspec.check.health.backups import table
from clusterspec.check.health.backups.model import INLINE_VOLUME
from clusterspec.check.health.secrets.unread import find_unread_secrets, list_backup_secrets
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.check.health.snapshots.secret_detail import SecretDetail
from clusterspec.core.text import sanitize_text
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.target.inventory import ParsedInventory

_BACKUP_STATE_RANKS = {
    "backed up": 3,
    "only once": 2,
    "suspended": 2,
    "in part": 1,
    "unknown": 1,
    "no backup": -1,
    "lost": -1,
}
"""The rank of each backup state; higher is better. States that are not listed have rank 0."""


def take_snapshot(inventory: ParsedInventory, secrets: SecretDetail) -> Snapshot:
    """Read the cluster, including the Secrets that backups depend on. Raises CannotObserve."""
    return health.capture_snapshot(live.connect_api(inventory), secrets=secrets)


def assess(
    inventory: ParsedInventory, snapshot: Snapshot | None = None, secrets: SecretDetail = "referenced"
) -> dict[str, Any]:
    """Return the plan entries that list the data to be lost, its backups, and what a restore requires.

    Raises UserError if the data cannot be listed.
    """
    losses = live.list_data_at_risk(inventory)
    try:
        snapshot = take_snapshot(inventory, secrets) if snapshot is None else snapshot
        cluster = AddressMap(snapshot, inventory, live.connect_api(inventory).server)
    except CannotObserve:
        unknown = ["NOT CHECKED: the cluster did not list its objects"]
        return {
            **losses,
            "backups": live.describe_volume_backups(inventory, secrets),
            "restore_needs": unknown,
        }
    rows = {live.format_row_name(row): row for row in live.list_backup_rows(snapshot, inventory)}
    unread = find_unread_secrets(snapshot, list_backup_secrets(snapshot))
    return {
        **losses,
        "unread_secrets": [sanitize_text(unread.describe())] if unread else [],
        "inline_volumes": [sanitize_text(name) for name, row in rows.items() if row.kind == INLINE_VOLUME],
        "backups": live.describe_backups_in(snapshot, inventory),
        "backup_states": {name: row.state for name, row in rows.items()},
        "saved": [name for name, row in rows.items() if _has_surviving_backup(row)],
        "restore_needs": restore_needs.list_needs(cluster),
    }


def find_regressions(planned: Mapping[str, Any], present: Mapping[str, Any]) -> Iterator[str]:
    """Compare two results of `assess`, and describe everything that has become harder to restore.

    `planned` was saved with the plan and may lack entries if an earlier release wrote it. `present` is current.
    """
    lost = set(planned.get("saved", ())) - set(present.get("saved", ()))
    yield from (f"{name} has lost its backup" for name in sorted(lost))
    for name, state in present.get("backup_states", {}).items():
        planned_state = _get_planned_state(planned, name)
        is_worse = _BACKUP_STATE_RANKS.get(state, 0) < _BACKUP_STATE_RANKS.get(planned_state, 0)
        if planned_state and is_worse and name not in lost:
            yield f'the backup of {name} went from "{planned_state}" to "{state}"'
    labels = {"inline_volumes": "a volume is new", "restore_needs": "a restore has a new prerequisite"}
    for key, label in labels.items():
        if key in planned:
            yield from (f"{label} ({line})" for line in present.get(key, ()) if line not in planned[key])


def _get_planned_state(planned: Mapping[str, Any], name: str) -> str:
    if "backup_states" in planned:
        return planned["backup_states"].get(name, "")
    was_backed_up = any(line.startswith(f"{name}: backed up") for line in planned.get("backups", ()))
    return "backed up" if was_backed_up else ""


def _has_surviving_backup(row: table.Row) -> bool:
    return any(backup.last_success and not (backup.part or backup.is_in_cluster) for backup in row.backups)
