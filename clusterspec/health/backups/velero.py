"""Which claims a backup of Velero has, and whether with their files.

Velero completes a backup that has only the objects. The rules are those of pkg/backup/item_backupper.go,
pkg/util/podvolume/pod_volume.go and internal/volumehelper/volume_policy_helper.go.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator, Sequence
from dataclasses import replace
from fnmatch import fnmatchcase
from typing import Literal

from clusterspec.findings.ref import Ref
from clusterspec.health.backups.model import CLAIM, Backup
from clusterspec.health.backups.objects import (
    Users,
    backup_of,
    by_plan,
    is_redacted,
    needing,
    of_kind,
    runs_of,
    text_at,
    texts_at,
)
from clusterspec.health.backups.tools import VOLUME_LISTS
from clusterspec.health.fields import labels, selects, template
from clusterspec.health.scheduling.node_fit import volume_of
from clusterspec.health.snapshot import Snapshot
from clusterspec.jsonobjects import JsonObject, table, tables

_GROUP = "velero.io"
_BACKUP = (_GROUP, "Backup")
_NAMES_OF_CLAIMS = ("persistentvolumeclaims", "persistentvolumeclaim", "pvc")
_NAMES_OF_PODS = ("pods", "pod", "po")
_SNAPSHOT_COUNTS = (
    "volumeSnapshotsCompleted",
    "csiVolumeSnapshotsCompleted",
    "backupItemOperationsCompleted",
)

Method = Literal["files", "snapshot", "objects", "unknown"]


def backups(snapshot: Snapshot) -> Iterator[Backup]:
    """Yield the schedules, then the backups that have none; each once for every method that it uses."""
    runs = dict(by_plan(snapshot, _BACKUP))
    for ref, item in of_kind(snapshot, (_GROUP, "Schedule")).items():
        backup = backup_of(snapshot, ref, (), _BACKUP, runs.pop((ref.namespace, ref.name), ()))
        spec = table(item, "spec", "template")
        if not spec.get("storageLocation"):
            backup = _with_default_location(snapshot, backup)
        yield from _by_method(snapshot, backup, spec)
    for (_, schedule), refs in runs.items():
        # Of a schedule that is gone, hundreds may be left.
        succeeded = [run.object for run in runs_of(snapshot, refs) if run.state == "succeeded"]
        for ref in succeeded[-1:] if schedule else refs:
            backup = backup_of(snapshot, ref, (), runs=[ref])
            yield from _by_method(snapshot, backup, table(snapshot.get(ref), "spec"))


def _with_default_location(snapshot: Snapshot, backup: Backup) -> Backup:
    """An option of the server may name the default too, so only the lack of any location is certain."""
    namespace = backup.plan.namespace
    every = of_kind(snapshot, (_GROUP, "BackupStorageLocation"))
    locations = [ref for ref in every if ref.namespace == namespace]
    if not locations and snapshot.knows("BackupStorageLocation", namespace):
        return replace(backup, no_destination=f"there is no BackupStorageLocation in {namespace}")
    marked = [ref for ref in locations if table(every[ref], "spec").get("default")]
    default = marked or [ref for ref in locations if ref.name == "default"]
    return replace(backup, needs=tuple(needing(snapshot, backup.plan, default[0])) if default else ())


def _by_method(snapshot: Snapshot, backup: Backup, spec: JsonObject) -> Iterator[Backup]:
    completed = next((run.object for run in reversed(backup.runs) if run.state == "succeeded"), None)
    claims = defaultdict[Method, list[Ref]](list)
    for claim in snapshot.of(CLAIM):
        if _is_selected(snapshot, spec, claim):
            claims[_method(snapshot, spec, claim, completed)].append(claim)
    yield replace(backup, data=tuple(claims.pop("files", ())))
    for method, data in claims.items():
        yield replace(
            backup,
            data=tuple(data),
            is_snapshot=method == "snapshot",
            only_objects=method == "objects",
            is_unreadable=method == "unknown",
        )


def _is_included(spec: JsonObject, what: str, *names: str) -> bool:
    """what: "Namespaces" for ``includedNamespaces`` and ``excludedNamespaces``. names: those of one thing."""

    def fits(patterns: Sequence[str]) -> bool:
        return any(fnmatchcase(name, pattern.lower()) for name in names for pattern in patterns)

    included = [pattern for pattern in texts_at(spec, f"included{what}") if not is_redacted(pattern)]
    return fits(included or ["*"]) and not fits(texts_at(spec, f"excluded{what}"))


def _has_resource(spec: JsonObject, names: Sequence[str]) -> bool:
    return _is_included(spec, "Resources", *names) and _is_included(spec, "NamespaceScopedResources", *names)


def _is_excluded(item: JsonObject) -> bool:
    return labels(item).get("velero.io/exclude-from-backup") == "true"


def _matches(spec: JsonObject, item: JsonObject) -> bool:
    selectors = tables(spec.get("orLabelSelectors")) or [table(spec, "labelSelector")]
    return not _is_excluded(item) and any(selects(selector, labels(item)) for selector in selectors)


def _selected_pods(snapshot: Snapshot, spec: JsonObject, claim: Ref) -> list[JsonObject]:
    """While an application restarts, its template stands for its pod."""
    users = snapshot.derived(Users)
    pods = [*map(snapshot.get, users.pods.get(claim, ()))] or [
        template(snapshot.get(workload))
        for workload in users.workloads.get(claim, ())
        if workload.kind != "CronJob"
    ]
    return [pod for pod in pods if _matches(spec, pod)] if _has_resource(spec, _NAMES_OF_PODS) else []


def _is_selected(snapshot: Snapshot, spec: JsonObject, claim: Ref) -> bool:
    """A pod takes its claims along, whatever their labels."""
    item, namespace = snapshot.get(claim), snapshot.get(Ref("Namespace", "", claim.namespace))
    return (
        _is_included(spec, "Namespaces", claim.namespace)
        and _has_resource(spec, _NAMES_OF_CLAIMS)
        and not (_is_excluded(namespace) or _is_excluded(item))
        and (_matches(spec, item) or bool(_selected_pods(snapshot, spec, claim)))
    )


def _method(snapshot: Snapshot, spec: JsonObject, claim: Ref, completed: Ref | None) -> Method:
    """completed: the last run that has succeeded. The server has written its own defaults into the spec of that."""
    if completed and (completed.name, claim) in snapshot.derived(_uploaded):
        return "files"
    if spec.get("resourcePolicy"):
        # Its rules are in a ConfigMap, of which a snapshot has no values.
        return "unknown"
    last = snapshot.get(completed) if completed else {}
    settings = {**table(last, "spec"), **spec}
    volume = table(snapshot.get(volume_of(snapshot, claim)), "spec")
    wishes = [_wants_files(settings, pod, claim) for pod in _selected_pods(snapshot, spec, claim)]
    if None in wishes:
        return "unknown"
    if any(wishes):
        is_block = table(snapshot.get(claim), "spec").get("volumeMode") == "Block"
        return "objects" if "hostPath" in volume or is_block else "files"
    took_none = last and not any(table(last, "status").get(count) for count in _SNAPSHOT_COUNTS)
    if settings.get("snapshotVolumes") is False or took_none or volume.keys() & {"hostPath", "local", "nfs"}:
        return "objects"
    return "files" if settings.get("snapshotMoveData") else "snapshot"


def _wants_files(settings: JsonObject, pod: JsonObject, claim: Ref) -> bool | None:
    """Whether the node agent is to copy a claim from this pod; None if the snapshot does not show it."""
    is_default = bool(settings.get("defaultVolumesToFsBackup") or settings.get("defaultVolumesToRestic"))
    opt_in, opt_out = VOLUME_LISTS
    listed = str(table(pod, "metadata", "annotations").get(opt_out if is_default else opt_in) or "")
    if is_redacted(listed):
        return None
    names = [
        volume.get("name")
        for volume in tables(table(pod, "spec").get("volumes"))
        if text_at(volume, "persistentVolumeClaim.claimName") == claim.name
    ]
    # The template of a StatefulSet does not list the volume, after which its claim is named.
    names = names or [name for name in listed.split(",") if claim.name.startswith(f"{name}-")]
    return any(name in listed.split(",") for name in names) != is_default


def _uploaded(snapshot: Snapshot) -> set[tuple[str, Ref]]:
    """Return the name of each backup with each claim whose files it is known to have."""
    by_uid = {table(claim, "metadata").get("uid"): ref for ref, claim in snapshot.of(CLAIM).items()}
    found = set[tuple[str, Ref]]()
    for kind in ("PodVolumeBackup", "DataUpload"):
        for (_, backup), refs in by_plan(snapshot, (_GROUP, kind)).items():
            for item in (snapshot.get(run.object) for run in runs_of(snapshot, refs)):
                moved = Ref(CLAIM, text_at(item, "spec.sourceNamespace"), text_at(item, "spec.sourcePVC"))
                found.add((backup, by_uid.get(labels(item).get("velero.io/pvc-uid", ""), moved)))
    return found
