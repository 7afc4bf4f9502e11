"""Restores a PVC's files from a Velero upload, using a PodVolumeRestore for the restore test's pod.

A full Restore would write its log to backup storage, start the backed-up pod with its hooks, and restore the
namespace's other PVCs. A PodVolumeRestore only makes the node agent write one Kopia snapshot to one volume.

Sources: vmware-tanzu/velero v1.18.3, pkg/controller/{restore,pod_volume_restore}_controller.go,
pkg/podvolume/restorer.go and pkg/repository/ensurer.go.
"""

from dataclasses import replace

from clusterspec.check.health.backups.objects import uid_of
from clusterspec.core.findings.ref import Ref
from clusterspec.core.jsonobjects import JsonObject, get_list, get_mapping
from clusterspec.core.kube.fields import labels_of
from clusterspec.journeys.restores import dumps, rules, sizes, watch
from clusterspec.journeys.restores.access import RESTORE_COMMAND_ADVICE, StorageAccess
from clusterspec.journeys.restores.model import CannotDrill, RestoredBackup, RestoredFiles, RestoreSource
from clusterspec.journeys.restores.site import RestoreNamespace
from clusterspec.journeys.restores.workshop import RestorePods
from clusterspec.probes.outcomes import CannotObserve

_VERSION, _KIND = "velero.io/v1", "PodVolumeRestore"
_UPLOAD_RESOURCES = (("velero.io/v1", "podvolumebackups"), ("velero.io/v2alpha1", "datauploads"))
_WAIT_CONTAINER = "restore-wait"
"""The name of the init container that must be running before Velero's node agent restores into a pod."""
_LOCAL_VOLUME_ANNOTATION = {"volumeType": "local"}
"""This PVC annotation makes local-path create a volume that the node agent can access."""
_FINAL_PHASES = frozenset({"Completed", "Failed", "Canceled"})
_REPOSITORY_RECONNECT_MESSAGE = "re-establish on BSL change"
_KNOWN_ERRORS = (
    (
        "invalid repository password",
        rules.REPOSITORY_PASSWORD_WRONG,
        "the configured password does not unlock the backup repository",
    ),
    (
        "repository not initialized",
        rules.REPOSITORY_MISSING,
        "there is no repository at the configured backup address",
    ),
    (
        "snapshot not found",
        rules.BACKUP_MISSING,
        "the newest backup's snapshot is missing from the repository",
    ),
    ("BLOB not found", rules.BACKUP_DAMAGED, "part of the newest backup is missing from the repository"),
    ("content not found", rules.BACKUP_DAMAGED, "part of the newest backup is missing from the repository"),
    ("object not found", rules.BACKUP_DAMAGED, "part of the newest backup is missing from the repository"),
    ("invalid checksum", rules.BACKUP_DAMAGED, "the newest backup cannot be read completely"),
    ("error to initialize data path", rules.REPOSITORY_UNREADABLE, "the backup repository cannot be opened"),
)
"""Maps text in Velero and Kopia errors to a rule and a message."""
_DAMAGED_BACKUP_ADVICE = (
    "Find out what modified the bucket. Test the next backup too, because it may reference the lost data."
)


def restore(site: RestoreNamespace, origin: RestoreSource) -> RestoredBackup:
    """Restore a PVC from the newest completed backup run.

    Raises:
        Found: the run uploaded nothing, or the restore fails.
        CannotDrill: only a full Restore could read the backup.
        CannotObserve: the node agent does not start or finish in time.

    """
    plan, pvc = origin.backup.plan, origin.data.ref
    run, run_start_time = _find_newest_run(origin)
    upload = _require_restorable_upload(site, origin, run)
    source = _build_source_fields(site, origin, run, upload)
    status = get_mapping(upload, "status")
    access = StorageAccess(
        pvc.namespace,
        {},
        {"image": site.inventory.drills.image},
        init_container=_WAIT_CONTAINER,
        claim_annotations=_LOCAL_VOLUME_ANNOTATION,
    )
    restore_pods, size = RestorePods(site, origin, access), get_mapping(status, "progress").get("totalBytes")
    files, shell = restore_pods.with_claim(size or sizes.get_pvc_capacity(origin), is_assumed=not size)
    _reject_host_path_volume(site, files)
    _run_pod_volume_restore(site, plan, run.namespace, source, files)
    shell('rm -rf "$1/.velero"', files.folder)
    restore_pods.require_data(files, f"the upload of {run}")
    upload_start_time = status.get("startTimestamp", run_start_time)
    name = f"the run {run.name}" if run != plan else "the upload"
    restored_data = RestoredBackup(origin, upload_start_time, name, files, began=run_start_time)
    if not origin.path:
        return restored_data
    file, _, _ = dumps.find_newest_dump(shell, plan, files.folder, origin.path)
    return replace(restored_data, dump=dumps.verify_dump(shell, plan, files.folder, file))


def _find_newest_run(origin: RestoreSource) -> tuple[Ref, str]:
    """Return the newest completed Velero Backup, which a user would restore, and its start time."""
    backup, pvc = origin.backup, origin.data.ref
    starts = {run.object: run.started for run in backup.succeeded}
    starts |= {record.run: record.started for record in backup.copied if record.data == pvc}
    if not starts:
        raise rules.build_failure(backup.plan, rules.BACKUP_MISSING, "the backup has no completed run")
    return max(starts.items(), key=lambda pair: pair[1])


def _require_restorable_upload(site: RestoreNamespace, origin: RestoreSource, run: Ref) -> JsonObject:
    """Return the PodVolumeBackup or DataUpload of the PVC in a run.

    The upload alone is not enough: the backup analysis (`backup.copied`) must also be certain that a real Restore
    could use the run. No such record fails the test; only uncertain records make the test unsupported.
    """
    plan, pvc = origin.backup.plan, origin.data.ref
    upload = _find_completed_upload(site, run, uid_of(origin.snapshot.get(pvc)))
    if upload is None and origin.backup.is_snapshot:
        raise CannotDrill(
            f"{plan} keeps {pvc} as a storage snapshot. Restoring it requires a Velero Restore, "
            "which writes to backup storage and outside the test namespace; a restore test needs snapshotMoveData"
        )
    # One entry per record of this run and PVC: the reason that the record is uncertain, or "" if it is certain.
    uncertainties = [
        record.doubt for record in origin.backup.copied if record.data == pvc and record.run == run
    ]
    if upload is None and any(uncertainties):
        raise CannotDrill(max(uncertainties))
    if upload is None:
        message = f"its newest completed run, {run.name}, did not upload {pvc}"
        raise rules.build_failure(plan, rules.BACKUP_MISSING, message)
    if not get_mapping(upload, "status").get("snapshotID"):
        raise rules.build_failure(plan, rules.BACKUP_EMPTY, f"{run} stored nothing because {pvc} was empty")
    # A Restore needs Kubernetes objects as well as files. `backup.copied` only lists runs that have them.
    if not uncertainties:
        message = (
            f"{run} has the files of {pvc}, but lacks the PVC object or the storage location that a Velero "
            "Restore needs"
        )
        raise rules.build_failure(plan, rules.BACKUP_MISSING, message)
    if all(uncertainties):
        raise CannotDrill(
            f"a restore test restores only the files, so it cannot verify this: {uncertainties[0]}"
        )
    return upload


def _find_completed_upload(site: RestoreNamespace, run: Ref, pvc_uid: str) -> JsonObject | None:
    api_group = site.api.get("Velero's versions", "/apis/velero.io", optional=True) or {}
    served_versions = {_VERSION, *(version["groupVersion"] for version in get_list(api_group, "versions"))}
    for version, plural in _UPLOAD_RESOURCES:
        if version not in served_versions:
            continue
        path = f"/apis/{version}/namespaces/{run.namespace}/{plural}"
        for upload in site.api.list("Velero's uploads", path, labelSelector=f"velero.io/pvc-uid={pvc_uid}"):
            is_of_run = _get_backup_name(upload) == run.name
            if is_of_run and get_mapping(upload, "status").get("phase") == "Completed":
                return upload
    return None


def _get_backup_name(upload: JsonObject) -> str:
    """Return an upload's Backup name. Owner references are preferred because labels truncate long names."""
    owners = (owner["name"] for owner in get_list(upload, "metadata", "ownerReferences"))
    return next(owners, labels_of(upload).get("velero.io/backup-name", ""))


def _build_source_fields(
    site: RestoreNamespace, origin: RestoreSource, run: Ref, upload: JsonObject
) -> JsonObject:
    """Return the PodVolumeRestore fields that identify the Kopia snapshot of an upload.

    These fields also work for a DataUpload, because Velero's data mover writes to the same repositories.
    """
    spec, pvc = upload["spec"], origin.data.ref
    # A DataUpload's built-in mover, "velero" or "", uses Kopia. A PodVolumeBackup names its uploader instead.
    uploader = spec.get("datamover", "").removeprefix("velero") or spec.get("uploaderType", "kopia")
    if uploader != "kopia":
        raise CannotDrill(
            f"{run} was uploaded with {uploader or 'restic'} instead of Kopia: {RESTORE_COMMAND_ADVICE}"
        )
    if get_mapping(origin.snapshot.get(pvc), "spec").get("volumeMode") == "Block":
        raise CannotDrill(f"{pvc} is a block volume, and a restore test reads only files")
    location = spec["backupStorageLocation"]
    path = f"/apis/{_VERSION}/namespaces/{run.namespace}/backuprepositories"
    expected_spec = {
        "volumeNamespace": pvc.namespace,
        "backupStorageLocation": location,
        "repositoryType": "kopia",
    }
    if not any(
        expected_spec.items() <= repository["spec"].items()
        for repository in site.api.list("Velero's repositories", path)
    ):
        raise CannotDrill(
            f"Velero has no BackupRepository for {pvc.namespace} in {location}. A restore would create "
            "one, which may write to the store (the backup bucket). Run a Velero backup first to create it"
        )
    return {
        "backupStorageLocation": location,
        "sourceNamespace": pvc.namespace,
        "snapshotID": upload["status"]["snapshotID"],
        "uploaderType": "kopia",
        "repoIdentifier": "",
    }


def _reject_host_path_volume(site: RestoreNamespace, files: RestoredFiles) -> None:
    """Raise CannotDrill if the new PVC is bound to a hostPath volume, which Velero cannot write."""
    pvc = site.get(Ref("PersistentVolumeClaim", site.namespace, files.claim)) or {}
    name = get_mapping(pvc, "spec").get("volumeName")
    if name and "hostPath" in get_mapping(site.get(Ref("PersistentVolume", "", name)) or {}, "spec"):
        raise CannotDrill(
            f"the StorageClass {files.class_name} provisions hostPath volumes, which Velero cannot restore to: "
            "set drills.storage_class in the inventory to another StorageClass"
        )


def _run_pod_volume_restore(
    site: RestoreNamespace, plan: Ref, namespace: str, source: JsonObject, files: RestoredFiles
) -> None:
    """Run a PodVolumeRestore. The test namespace owns it, so cleanup after a killed run deletes and cancels it."""
    pod, ref = site.pod(files.reader.pod), Ref(_KIND, namespace, site.new_name("clusterspec"))
    volume = next(
        volume["name"]
        for volume in pod["spec"]["volumes"]
        if get_mapping(volume, "persistentVolumeClaim").get("claimName") == files.claim
    )
    target = {"kind": "Pod", "namespace": site.namespace, "name": files.reader.pod, "uid": uid_of(pod)}
    metadata = {"name": ref.name, "labels": {"velero.io/pod-uid": uid_of(pod)}}
    spec = {**source, "pod": target, "volume": volume}
    site.for_namespace(namespace).create(
        {"apiVersion": _VERSION, "kind": _KIND, "metadata": metadata, "spec": spec}
    )

    def poll_status() -> JsonObject:
        if watchdog_error := watch.find_stop_error(site):
            raise watchdog_error
        return get_mapping(site.get(ref, _VERSION) or {}, "status")

    try:
        status = site.wait(poll_status, _is_accepted, "Velero's node agent begins", "volume_mounted")
        if not _is_accepted(status):
            reason = f"no Velero node agent on {pod['spec'].get('nodeName')} has accepted the restore request"
            raise CannotObserve("the restore", "the restore test's namespace", reason)
        status = site.wait(
            poll_status,
            lambda current_status: current_status.get("phase") in _FINAL_PHASES,
            "Velero has restored the files",
        )
    finally:
        site.scratch.delete(_KIND, ref.name)
    if status.get("phase") != "Completed":
        raise classify_failure(plan, status)


def _is_accepted(status: JsonObject) -> bool:
    return status.get("phase", "") not in {"", "New"}


def classify_failure(plan: Ref, status: JsonObject) -> Exception:
    """Convert the status of an incomplete PodVolumeRestore to an exception."""
    phase, status_message = status.get("phase"), status.get("message", "")
    if (
        phase != "Failed"
        or status_message.startswith("error to expose")
        or _REPOSITORY_RECONNECT_MESSAGE in status_message
    ):
        return CannotObserve("the restore", "Velero's node agent", f"it is {phase}. {status_message}".strip())
    # The root cause is at the end of a long error chain.
    chain = status_message.replace(": ", ":\n")
    for error_text, rule, message in _KNOWN_ERRORS:
        if error_text in status_message:
            remediation = _DAMAGED_BACKUP_ADVICE if rule is rules.BACKUP_DAMAGED else None
            return rules.build_failure(plan, rule, message, chain, remediation=remediation)
    return rules.build_failure(
        plan, rules.RESTORE_FAILED, "Velero failed to restore the newest backup", chain
    )
