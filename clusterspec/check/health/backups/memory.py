"""Records which data had a backup, in one state file per cluster, to detect deleted backup plans.

The file maps each PVC or database to its plan.
"""

from collections.abc import Collection
from contextlib import suppress
from dataclasses import replace
from fnmatch import fnmatchcase
from pathlib import Path

from clusterspec.check.health.backups import data, inline_volumes, restores
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.core import text
from clusterspec.core.findings.ref import Ref
from clusterspec.core.jsonobjects import mapping_or_empty
from clusterspec.core.state.formats import Document, Format, Newer
from clusterspec.reports.record import gitignore

FOLDER = "backups"
FORMAT = Format("memory of backups")


def sync_backup_history(snapshot: Snapshot, out: Path, forget: Collection[str] = ()) -> Snapshot:
    """Add the previously seen backups and restore tests to a snapshot, and update the state file.

    `out` is the directory of saved runs. `forget` holds "namespace/name" patterns that no longer need a backup.
    """
    cluster_uid = mapping_or_empty(snapshot.get(Ref("Namespace", "", "kube-system")), "metadata").get("uid")
    if not cluster_uid:
        return snapshot
    file = out / FOLDER / f"{text.make_slug(str(cluster_uid))}.json"
    saved_plans = _read(file)
    previous_plans = {
        name: plan
        for name, plan in (saved_plans or {}).items()
        if not inline_volumes.is_absent(snapshot, Ref.parse(name))
        and not any(fnmatchcase(data.format_name(Ref.parse(name)), pattern) for pattern in forget)
    }
    restore_tests = tuple(
        restore_test for restore_test in restores.load_results(out) if restore_test.cluster == cluster_uid
    )
    updated_snapshot = snapshot.with_expectations(
        replace(snapshot.expectations, former_backups=previous_plans, drills=restore_tests)
    )
    current_plans = previous_plans | {
        str(dataset.ref): str(backup.plan)
        for dataset in data.list_data(updated_snapshot)
        for backup in reversed(dataset.plans)
        if data.get_last_backup_time(updated_snapshot, dataset, backup)
    }
    if saved_plans is not None and current_plans != saved_plans:
        gitignore.create_ignored_folder(out)
        # An unwritable directory is reported later, when the run's results are saved.
        with suppress(OSError):
            FORMAT.write(file, {"backups": current_plans})
    return updated_snapshot


def _read(file: Path) -> dict[str, str] | None:
    """Read the state file; {} if it is damaged, None if a newer release wrote it and it must be kept."""
    try:
        return FORMAT.recall(file, _parse_plans) or {}
    except Newer:
        return None


def _parse_plans(document: Document) -> dict[str, str]:
    return {str(Ref.parse(name)): str(plan) for name, plan in mapping_or_empty(document, "backups").items()}
