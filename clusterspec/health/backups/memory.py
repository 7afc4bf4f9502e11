"""Which data had a backup: a file for each cluster beside the saved runs. No object shows a backup that was deleted."""

from __future__ import annotations

from collections.abc import Collection
from contextlib import suppress
from dataclasses import replace
from fnmatch import fnmatchcase
from pathlib import Path

from clusterspec import text
from clusterspec.findings.ref import Ref
from clusterspec.health.backups import data, inline_volumes, restores
from clusterspec.health.snapshot import Snapshot
from clusterspec.jsonobjects import table
from clusterspec.reports import ignoring
from clusterspec.state.formats import Document, Format, Newer

FOLDER = "backups"
FORMAT = Format("memory of backups")


def recall(snapshot: Snapshot, out: Path, forget: Collection[str] = ()) -> Snapshot:
    """Return the snapshot with the backups and drills that its cluster had, and note the schedules with a copy.

    out: the folder of saved runs. forget: patterns of "namespace/name" that need no backup any longer.
    """
    identity = table(snapshot.get(Ref("Namespace", "", "kube-system")), "metadata").get("uid")
    if not identity:
        return snapshot
    file = out / FOLDER / f"{text.slug(str(identity))}.json"
    before = _read(file)
    former = {
        name: plan
        for name, plan in (before or {}).items()
        if not inline_volumes.is_absent(snapshot, Ref.parse(name))
        and not any(fnmatchcase(data.place(Ref.parse(name)), pattern) for pattern in forget)
    }
    drills = tuple(drilled for drilled in restores.every(out) if drilled.cluster == identity)
    recalled = snapshot.expecting(replace(snapshot.expectations, former_backups=former, drills=drills))
    now = former | {
        str(stored.ref): str(backup.plan)
        for stored in data.every(recalled)
        for backup in reversed(stored.plans)
        if data.last_copy(recalled, stored, backup)
    }
    if before is not None and now != before:
        ignoring.make(out)
        # The run itself reports a folder that cannot be written.
        with suppress(OSError):
            FORMAT.write(file, {"backups": now})
    return recalled


def _read(file: Path) -> dict[str, str] | None:
    """Return None for the file of a later release, which must stay as it is. A damaged one begins anew."""
    try:
        return FORMAT.recall(file, _plans) or {}
    except Newer:
        return None


def _plans(document: Document) -> dict[str, str]:
    return {str(Ref.parse(name)): str(plan) for name, plan in table(document, "backups").items()}
