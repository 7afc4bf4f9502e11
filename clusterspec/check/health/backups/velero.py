"""Determines which PVCs Velero has backed up, and why others were skipped.

Velero reports a Backup as completed even if it contains only Kubernetes objects. Only an upload (a PodVolumeBackup or
DataUpload) shows that a volume's files are included. See pkg/podvolume/backupper.go and
pkg/backup/actions/csi/pvc_action.go in Velero v1.18.3. The `snapshot` parameter holds the cluster's API objects and is
not a volume snapshot.
"""

from collections import Counter, defaultdict
from collections.abc import Collection, Iterator
from dataclasses import replace
from typing import Literal

from clusterspec.check.health.backups import inline_copies
from clusterspec.check.health.backups import velero_selection as selection
from clusterspec.check.health.backups.model import INLINE_VOLUME, PVC_KIND, Backup, Copied, LeftOut, Run
from clusterspec.check.health.backups.objects import (
    PvcUsers,
    build_backup,
    check_password_change,
    expand_dependency,
    get_by_kind,
    group_by_plan,
    list_runs,
    resolve_ref,
    text_at,
    texts_at,
    time_at,
    uid_of,
)
from clusterspec.check.health.fields import get_creation_time, get_owner
from clusterspec.check.health.scheduling.node_fit import get_bound_pv
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.core.durations import parse_go
from clusterspec.core.findings.ref import Ref
from clusterspec.core.jsonobjects import JsonObject, mapping_or_empty
from clusterspec.core.kube.fields import labels_of
from clusterspec.core.kube.pods import list_pvc_mounts

_GROUP = "velero.io"
_BACKUP, _LOCATION = (_GROUP, "Backup"), (_GROUP, "BackupStorageLocation")
_SNAPSHOT_METHOD = "snapshots"
"""The `Backup.method` of backups that do not use the node agent."""
_UPLOADS = ("PodVolumeBackup", "DataUpload")
_SNAPSHOT_COUNTS = (
    "volumeSnapshotsCompleted",
    "csiVolumeSnapshotsCompleted",
    "backupItemOperationsCompleted",
)
_SERVER_DEFAULT_FIELDS = ("defaultVolumesToFsBackup", "defaultVolumesToRestic", "snapshotMoveData")

Method = Literal["files", "snapshot", "objects", "unknown"]
"""How a PVC is backed up: its files are uploaded, it gets a storage snapshot, or only its API object is saved."""


def backups(snapshot: Snapshot) -> Iterator[Backup]:
    """Yield the Schedules, then the Backups without a Schedule, once for each backup method used."""
    runs = dict(group_by_plan(snapshot, _BACKUP))
    for ref, item in get_by_kind(snapshot, (_GROUP, "Schedule")).items():
        backup = build_backup(snapshot, ref, (), _BACKUP, runs.pop((ref.namespace, ref.name), ()))
        spec = mapping_or_empty(item, "spec", "template")
        if not spec.get("storageLocation"):
            backup = _add_default_location(snapshot, backup)
        backup = replace(
            backup,
            retention_seconds=_retention_seconds(snapshot, backup, spec),
            last_start=time_at(item, "status.lastBackup"),
        )
        yield from _split_by_method(snapshot, backup, spec)
    for (_, schedule), refs in runs.items():
        # A deleted Schedule may leave hundreds of Backups behind.
        succeeded = [run.object for run in list_runs(snapshot, refs) if run.state == "succeeded"]
        for ref in succeeded[-1:] if schedule else refs:
            backup = build_backup(snapshot, ref, (), runs=[ref])
            yield from _split_by_method(snapshot, backup, mapping_or_empty(snapshot.get(ref), "spec"))


def _add_default_location(snapshot: Snapshot, backup: Backup) -> Backup:
    """Add the default storage location. A server flag can also set it, so only having none is an error."""
    namespace = backup.plan.namespace
    all_locations = get_by_kind(snapshot, _LOCATION)
    locations = [ref for ref in all_locations if ref.namespace == namespace]
    if not locations and snapshot.knows("BackupStorageLocation", namespace):
        return replace(backup, no_destination=f"there is no BackupStorageLocation in {namespace}")
    marked = [ref for ref in locations if mapping_or_empty(all_locations[ref], "spec").get("default")]
    default = marked or [ref for ref in locations if ref.name == "default"]
    return replace(
        backup, needs=tuple(expand_dependency(snapshot, backup.plan, default[0])) if default else ()
    )


def _retention_seconds(snapshot: Snapshot, backup: Backup, spec: JsonObject) -> float:
    """Return the TTL. If the spec has none, infer the server's default from the last run."""
    if ttl := parse_go(spec.get("ttl")):
        return ttl
    for run in backup.succeeded[-1:]:
        if expires := time_at(snapshot.get(run.object), "status.expiration"):
            # Add a second: Velero records the start and the expiry separately and truncates both to seconds.
            return round(snapshot.age(run.started) - snapshot.age(expires)) + 1
    return 0


def _split_by_method(snapshot: Snapshot, backup: Backup, spec: JsonObject) -> Iterator[Backup]:
    """Yield one `Backup` per method, with its PVCs. The "files" backup comes first and carries all the evidence.

    The plan's current `spec` selects the PVCs and their methods. If the last successful run should contain a PVC but
    has no upload for it, the PVC may get uncertain evidence, or an entry in `left_out` that says why it was skipped.
    """
    last_run = next(reversed(backup.succeeded), None)
    evidence = [record for run in backup.succeeded for record in _read_upload_evidence(snapshot, run)]
    evidence += (record for run in backup.runs for record in _read_partial_run_evidence(snapshot, run))
    last_uploaded = {
        record.data for record in evidence if last_run is None or record.started >= last_run.started
    }
    ever_uploaded = {record.data for record in evidence}
    run_manifest = snapshot.get(last_run.object) if last_run else {}
    last_spec = mapping_or_empty(run_manifest, "spec")
    # The server has written its own defaults into the spec of the run.
    settings = {key: value for key, value in last_spec.items() if key in _SERVER_DEFAULT_FIELDS} | spec
    pvcs_by_method = defaultdict[Method, list[Ref]](list)
    left_out: list[LeftOut] = []
    for pvc in snapshot.of(PVC_KIND):
        is_selected, was_uploaded = selection.is_selected(snapshot, spec, pvc), pvc in last_uploaded
        if is_selected:
            method = "files" if was_uploaded else _determine_method(snapshot, settings, pvc, run_manifest)
            pvcs_by_method[method].append(pvc)
        if last_run is None or was_uploaded or not _was_in_scope(snapshot, last_run, pvc):
            continue
        evidence += _infer_uncertain_evidence(snapshot, last_run, pvc)
        if not is_selected:
            continue
        if selection.uses_fs_backup(snapshot, settings, pvc):
            left_out += _explain_skipped_pvc(snapshot, last_run, pvc, ever_uploaded)
        elif pvc in ever_uploaded and _expects_data_mover(snapshot, settings, last_run, pvc):
            left_out.append(_report_missing_upload(last_run, pvc))
    pvcs_by_method["files"] += sorted(ref for ref in last_uploaded if ref.kind == INLINE_VOLUME)
    backup = replace(backup, method=_SNAPSHOT_METHOD if settings.get("snapshotMoveData") else "")
    yield replace(
        backup, data=tuple(pvcs_by_method.pop("files", ())), copied=tuple(evidence), left_out=tuple(left_out)
    )
    for method, data in pvcs_by_method.items():
        yield replace(
            backup,
            data=tuple(data),
            is_snapshot=method == "snapshot",
            method=_SNAPSHOT_METHOD if method == "snapshot" else backup.method,
            only_objects=method == "objects",
            is_unreadable=method == "unknown",
        )


def _was_in_scope(snapshot: Snapshot, run: Run, pvc: Ref) -> bool:
    """Whether a run selected a PVC that had a volume when the run started. A pending PVC has no data."""
    item, volume = snapshot.get(pvc), snapshot.get(get_bound_pv(snapshot, pvc))
    is_provisioned = "pv.kubernetes.io/provisioned-by" in mapping_or_empty(volume, "metadata", "annotations")
    since = max(get_creation_time(item), get_creation_time(volume) if is_provisioned else "")
    had_volume = text_at(item, "status.phase") != "Pending" and since <= run.started
    spec = mapping_or_empty(snapshot.get(run.object), "spec")
    return had_volume and selection.is_selected(snapshot, spec, pvc)


def _expects_data_mover(snapshot: Snapshot, settings: JsonObject, run: Run, pvc: Ref) -> bool:
    """Whether both the run and its schedule use the data mover for a PVC, and DataUploads were listed."""
    specs = (settings, mapping_or_empty(snapshot.get(run.object), "spec"))
    return snapshot.knows("DataUpload", run.object.namespace) and all(
        selection.uses_fs_backup(snapshot, spec, pvc) is False
        and _determine_method(snapshot, spec, pvc, {}) == "files"
        for spec in specs
    )


def _determine_method(snapshot: Snapshot, spec: JsonObject, pvc: Ref, run_manifest: JsonObject) -> Method:
    """Return a PVC's backup method. `run_manifest` is the last successful Backup, which did not upload it, or {}."""
    took_no_snapshots = bool(run_manifest) and not any(
        mapping_or_empty(run_manifest, "status").get(count) for count in _SNAPSHOT_COUNTS
    )
    # A resource policy's rules are in a ConfigMap, whose values the cluster snapshot omits.
    wants_files = None if spec.get("resourcePolicy") else selection.uses_fs_backup(snapshot, spec, pvc)
    if wants_files is None:
        return "unknown"
    if wants_files:
        return "objects" if _get_unsupported_type(snapshot, pvc) else "files"
    volume = mapping_or_empty(snapshot.get(get_bound_pv(snapshot, pvc)), "spec")
    if (
        spec.get("snapshotVolumes") is False
        or took_no_snapshots
        or volume.keys() & {"hostPath", "local", "nfs"}
    ):
        return "objects"
    return "files" if spec.get("snapshotMoveData") else "snapshot"


def _get_unsupported_type(snapshot: Snapshot, pvc: Ref) -> str:
    if "hostPath" in mapping_or_empty(snapshot.get(get_bound_pv(snapshot, pvc)), "spec"):
        return "hostPath volume"
    return "block volume" if mapping_or_empty(snapshot.get(pvc), "spec").get("volumeMode") == "Block" else ""


def _build_evidence(snapshot: Snapshot, run: Run, pvc: Ref) -> Copied:
    return replace(run.copy_of(pvc), expires=time_at(snapshot.get(run.object), "status.expiration"))


def _read_upload_evidence(snapshot: Snapshot, run: Run) -> Iterator[Copied]:
    """Yield evidence from a run's uploads. Files are restorable only if the run also has the PVC object."""
    item = snapshot.get(run.object)
    spec, name = mapping_or_empty(item, "spec"), text_at(item, "spec.storageLocation")
    location = resolve_ref(snapshot, _LOCATION, run.object.namespace, name) if name else None
    if not selection.includes_pvcs(spec) or (location and snapshot.lacks(location)):
        return
    for pvc, upload in snapshot.derived(_index_uploads).get((run.object.namespace, run.object.name), ()):
        if selection.is_excluded(snapshot.get(pvc)):
            continue
        doubt = ""
        volume = snapshot.get(get_bound_pv(snapshot, pvc))
        if uploaded_bytes(upload) == 0:
            doubt = f"{run.object} found the volume empty and stored nothing"
        elif (
            pvc.kind == PVC_KIND
            and upload["kind"] == "PodVolumeBackup"
            and (selection.excludes_volumes(spec) or selection.is_excluded(volume))
        ):
            # pvsToProvision in pkg/restore/restore.go
            doubt = f"{run.object} excludes the PersistentVolume, so a restored PVC gets no new volume; test a restore"
        uid = labels_of(upload).get("velero.io/pvc-uid", "")
        record = replace(_build_evidence(snapshot, run, pvc), uid=uid, store=location)
        password = Ref("Secret", run.object.namespace, "velero-repo-credentials")
        yield replace(
            record, doubt=doubt or check_password_change(snapshot, password, "repository-password", record)
        )


def uploaded_bytes(upload: JsonObject) -> int | None:
    """Return the size of a completed upload in bytes; None if the size is not reported.

    Only restic explicitly reports an empty volume. Kopia snapshots the volume and omits the size of 0 from
    `status.progress`.
    """
    status = mapping_or_empty(upload, "status")
    is_blank = (
        status.get("snapshotID") and status.get("progress") == {} and not status.get("incrementalBytes")
    )
    if is_blank or "was empty" in text_at(upload, "status.message"):
        return 0
    total = mapping_or_empty(status, "progress").get("totalBytes")
    return total if isinstance(total, int) and total else None


def _read_partial_run_evidence(snapshot: Snapshot, run: Run) -> Iterator[Copied]:
    """Yield evidence from a PartiallyFailed run if all its errors concern other PVCs.

    Velero only counts errors: one per failed upload or hook. Any further error may mean that a pod is missing from
    the backup, in which case its files cannot be restored (pkg/backup/backup.go).
    """
    item = snapshot.get(run.object)
    if text_at(item, "status.phase") != "PartiallyFailed":
        return
    failed_hooks = mapping_or_empty(item, "status", "hookStatus").get("hooksFailed", 0)
    failed_uploads = snapshot.derived(_count_failed_uploads)[run.object.namespace, run.object.name]
    if not 0 < mapping_or_empty(item, "status").get("errors", 0) <= failed_uploads + failed_hooks:
        return
    for record in _read_upload_evidence(snapshot, run):
        if not (
            failed_hooks and selection.may_have_hooks(snapshot, mapping_or_empty(item, "spec"), record.data)
        ):
            yield record


def _get_run_key(snapshot: Snapshot, upload: Ref) -> tuple[str, str]:
    """Return the namespace and name of an upload's Backup. Prefer the owner: labels truncate long names."""
    parent = get_owner(snapshot, upload)
    label = labels_of(snapshot.get(upload)).get("velero.io/backup-name", "")
    return upload.namespace, parent.name if parent else label


def _count_failed_uploads(snapshot: Snapshot) -> Counter[tuple[str, str]]:
    return Counter(
        _get_run_key(snapshot, ref)
        for kind in _UPLOADS
        for ref, item in get_by_kind(snapshot, (_GROUP, kind)).items()
        if text_at(item, "status.phase") in {"Failed", "Canceled"}
    )


def _index_uploads(snapshot: Snapshot) -> dict[tuple[str, str], list[tuple[Ref, JsonObject]]]:
    """Return the completed uploads of existing volumes, by the namespace and the name of their run."""
    by_uid = {uid_of(pvc): ref for ref, pvc in snapshot.of(PVC_KIND).items() if uid_of(pvc)}
    uploads_by_run = defaultdict[tuple[str, str], list[tuple[Ref, JsonObject]]](list)
    for kind in _UPLOADS:
        for run in list_runs(snapshot, get_by_kind(snapshot, (_GROUP, kind))):
            item = snapshot.get(run.object)
            if uid := labels_of(item).get("velero.io/pvc-uid"):
                volumes = [by_uid[uid]] if uid in by_uid else []
            else:
                pvc = Ref(PVC_KIND, text_at(item, "spec.sourceNamespace"), text_at(item, "spec.sourcePVC"))
                volumes = [pvc, *inline_copies.find_uploaded(snapshot, item)]
            for volume in volumes:
                uploads_by_run[_get_run_key(snapshot, run.object)].append((volume, item))
    return uploads_by_run


def _list_running_pods(snapshot: Snapshot, pvc: Ref) -> list[JsonObject]:
    pods = map(snapshot.get, snapshot.derived(PvcUsers).pods.get(pvc, ()))
    return [pod for pod in pods if text_at(pod, "status.phase") == "Running"]


def _infer_uncertain_evidence(snapshot: Snapshot, run: Run, pvc: Ref) -> Iterator[Copied]:
    """Yield uncertain evidence for a PVC that a run may contain although no upload is visible."""
    item, namespace = snapshot.get(run.object), run.object.namespace
    spec = mapping_or_empty(item, "spec")
    method, doubt = _determine_method(snapshot, spec, pvc, item), ""
    by_node_agent = selection.uses_fs_backup(snapshot, spec, pvc)
    kind = "PodVolumeBackup" if by_node_agent else "DataUpload"
    if method == "snapshot":
        # Velero deletes each VolumeSnapshot when the run ends, and keeps only their number.
        details = f"velero --namespace={namespace} backup describe {run.object.name} --details"
        doubt = f"the API does not show which PVCs {run.object} snapshotted; run `{details}`"
    elif (
        method == "files"
        and not snapshot.knows(kind, namespace)
        and (not by_node_agent or _list_running_pods(snapshot, pvc))
    ):
        doubt = f"{kind} objects were not read, so it is unknown whether {run.object} includes this PVC"
    if doubt:
        yield replace(_build_evidence(snapshot, run, pvc), doubt=doubt)


def _explain_skipped_pvc(
    snapshot: Snapshot, run: Run, pvc: Ref, in_earlier_runs: Collection[Ref]
) -> Iterator[LeftOut]:
    """Report a skipped PVC only if the reason is visible, since its pod may have been annotated later."""
    spec = mapping_or_empty(snapshot.get(run.object), "spec")
    if spec.get("resourcePolicy") or not selection.uses_fs_backup(snapshot, spec, pvc):
        return
    if volume := _get_unsupported_type(snapshot, pvc):
        remediation = "Move the data to another kind of volume, or back it up with another tool."
        yield LeftOut(pvc, run.object, f"Velero does not copy the files of a {volume}", remediation)
        return
    users = snapshot.derived(PvcUsers).workloads.get(pvc, ())
    existed = any(get_creation_time(snapshot.get(user)) <= run.started for user in users)
    if not (existed and snapshot.knows("PodVolumeBackup", run.object.namespace)):
        return
    pods, only_running = _list_running_pods(snapshot, pvc), "Velero copies only the volumes of running pods"
    remediation = "Keep a pod running that mounts the PVC, or use volume snapshots."
    if not pods:
        yield LeftOut(pvc, run.object, f"no running pod mounts it, and {only_running}", remediation)
    elif not any(_is_mounted(pod, pvc) for pod in pods):
        reason = "Velero skips a volume that no container of its pod mounts"
        remediation = "Mount the volume in a regular container, not only in an init container."
        yield LeftOut(pvc, run.object, reason, remediation)
    elif all(get_creation_time(pod) <= run.started < time_at(pod, "status.startTime") for pod in pods):
        yield LeftOut(pvc, run.object, f"its pod was Pending, and {only_running}", "Run the backup again.")
    elif pvc in in_earlier_runs:
        yield _report_missing_upload(run, pvc)


def _report_missing_upload(run: Run, pvc: Ref) -> LeftOut:
    logs = f"velero --namespace={run.object.namespace} backup logs {run.object.name}"
    reason = "earlier runs uploaded the volume, but this run did not"
    return LeftOut(pvc, run.object, reason, f"Check the backup log: `{logs}`")


def _is_mounted(pod: JsonObject, pvc: Ref) -> bool:
    """Whether a container mounts the PVC. True if the pod has no mounts, which some dumps omit."""
    mounted = texts_at(pod, "spec.containers.volumeMounts.name")
    return not mounted or bool(list_pvc_mounts(pod, pvc.name, "containers"))
