"""Detects CronJobs that back up a mounted PVC or dump a database.

The API does not show what a script does, so a CronJob is only a presumed backup unless it is annotated as one.
"""

from collections.abc import Iterator, Sequence
from dataclasses import replace
from fnmatch import fnmatchcase
from pathlib import PurePosixPath

from clusterspec.check.health.backups import inline_copies, inline_volumes, postgres
from clusterspec.check.health.backups.model import ETCD, INLINE_VOLUME, PVC_KIND, Backup, Copied, Needed, Run
from clusterspec.check.health.backups.objects import (
    PvcUsers,
    get_by_kind,
    infer_from_status,
    is_redacted,
    text_at,
    texts_at,
    time_at,
)
from clusterspec.check.health.backups.tools import BACKS_UP_ANNOTATION
from clusterspec.check.health.fields import (
    PodIndex,
    get_containers,
    get_creation_time,
    get_owner,
    get_pod_template,
)
from clusterspec.check.health.logs.lines import OMITTED_DATA_PATTERN
from clusterspec.check.health.network.addresses import extract_addresses
from clusterspec.check.health.operators.suspensions import is_suspended
from clusterspec.check.health.references.index import ReferenceIndex
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.check.health.storage.persistence import mounts_database_volume
from clusterspec.check.health.workloads import jobs
from clusterspec.core.findings.ref import Ref
from clusterspec.core.jsonobjects import JsonObject, filter_mappings, mapping_or_empty
from clusterspec.core.kube.conditions import get_condition
from clusterspec.core.kube.pods import list_pvc_mounts
from clusterspec.core.text import join_with_and


def backups(snapshot: Snapshot) -> Iterator[Backup]:
    """Yield the CronJobs that are annotated as backups, or whose names or mounts suggest a backup."""
    for ref, cron_job in snapshot.of("CronJob").items():
        annotation = mapping_or_empty(cron_job, "metadata", "annotations").get(BACKS_UP_ANNOTATION)
        if isinstance(annotation, str) and not is_redacted(annotation):
            data = _resolve_annotation(snapshot, ref, annotation)
            destinations, hint = _list_other_writable_pvcs(snapshot, ref, data), ""
        else:
            data, destinations = _guess_data_and_destinations(snapshot, ref)
            hint = _suggest_annotation(ref, data)
        if not (data or destinations):
            continue
        _, writable = _split_volumes(cron_job)
        host_paths = [volume for volume in writable if "hostPath" in volume]
        evidence = [record for source in data for record in _collect_evidence(snapshot, ref, source)]
        yield Backup(
            "CronJob",
            ref,
            tuple(data),
            is_named=True,
            schedules=(text_at(cron_job, "spec.schedule"),),
            zone=text_at(cron_job, "spec.timeZone"),
            is_suspended=is_suspended(cron_job),
            last_success=time_at(cron_job, "status.lastSuccessfulTime"),
            runs=tuple(_list_active_runs(snapshot, ref)),
            needs=tuple(Needed(pvc, "destination", ref) for pvc in destinations),
            writes_to_node=bool(_exclude_sources(ref, host_paths, data)),
            copied=tuple(replace(record, doubt=hint or record.doubt) for record in evidence),
            guess=hint,
        )


def _list_other_writable_pvcs(snapshot: Snapshot, ref: Ref, data: Sequence[Ref]) -> list[Ref]:
    _, writable = _split_volumes(snapshot.get(ref))
    sources = {*data, *(pvc for database in data for pvc in postgres.list_pvcs(snapshot, database))}
    return [pvc for pvc in _list_pvcs(ref, writable) if pvc not in sources] if data else []


def _guess_data_and_destinations(snapshot: Snapshot, ref: Ref) -> tuple[list[Ref], list[Ref]]:
    """Infer both from an unannotated CronJob's mounts. Both are empty if it does not look like a backup."""
    cron_job = snapshot.get(ref)
    read_only, writable = _split_volumes(cron_job)
    read_only_pvcs, writable_pvcs = _list_pvcs(ref, read_only), _list_pvcs(ref, writable)
    source_pvcs = read_only_pvcs or [pvc for pvc in writable_pvcs if _holds_application_data(snapshot, pvc)]
    destinations = [pvc for pvc in writable_pvcs if pvc not in source_pvcs]
    has_destination = destinations or any(volume.keys() & {"hostPath", "nfs"} for volume in writable)
    if not (read_only_pvcs and has_destination) and not is_named_as_backup(snapshot, ref):
        return [], []
    sources = source_pvcs or _find_dumped_data(snapshot, ref, cron_job)
    data = [*sources, *inline_copies.find_mounted(snapshot, ref, read_only)]
    if not data:
        inline = inline_copies.find_mounted(snapshot, ref, writable)
        data = [volume for volume in inline if not jobs.has_backup_name(volume.name)]
    return [*dict.fromkeys(data)], destinations


def is_named_as_backup(snapshot: Snapshot, ref: Ref) -> bool:
    """Whether a workload is a CronJob whose name, image or command suggests a backup."""
    return ref.kind == "CronJob" and jobs.has_backup_name(ref.name, *_describe_containers(snapshot.get(ref)))


def list_nfs_destinations(snapshot: Snapshot, backup: Backup) -> list[str]:
    """Return the NFS servers to which a CronJob may write its backup."""
    cron_job = snapshot.get(backup.plan)
    read_only, _ = _split_volumes(cron_job)
    volumes = [
        volume
        for volume in filter_mappings(mapping_or_empty(get_pod_template(cron_job), "spec").get("volumes"))
        if volume not in read_only
    ]
    return [
        server
        for volume in _exclude_sources(backup.plan, volumes, backup.data)
        for server in texts_at(volume, "nfs.server")
    ]


def _exclude_sources(ref: Ref, volumes: Sequence[JsonObject], data: Sequence[Ref]) -> list[JsonObject]:
    return [volume for volume in volumes if not inline_copies.exposes_data(ref, volume, data)]


def _suggest_annotation(ref: Ref, data: Sequence[Ref]) -> str:
    names = (
        source.name if source.namespace in {"", ref.namespace} else f"{source.namespace}/{source.name}"
        for source in data
    )
    return (
        f"{ref} looks like a backup; to confirm this, add the annotation "
        f'{BACKS_UP_ANNOTATION}: "{",".join(names) or "NAME"}" (or an empty value if it is not a backup)'
    )


def _resolve_annotation(snapshot: Snapshot, ref: Ref, annotation: str) -> list[Ref]:
    """Resolve the names in the backup annotation. An unknown name becomes a missing PVC."""
    sources: list[Ref] = []
    for pattern in annotation.replace(",", " ").split():
        if ":" in pattern:
            sources += inline_copies.resolve_declared(snapshot, ref, pattern)
            continue
        explicit_namespace, _, name = pattern.rpartition("/")
        namespace = explicit_namespace or ref.namespace
        databases = (
            source for source in get_by_kind(snapshot, postgres.CLUSTER_KIND) if source.namespace == namespace
        )
        matches = [
            source
            for source in (*databases, *snapshot.of(PVC_KIND, namespace))
            if fnmatchcase(source.name, name)
        ]
        sources += matches or [ETCD if pattern == ETCD.name else Ref(PVC_KIND, namespace, name)]
    return [*dict.fromkeys(sources)]


def _collect_evidence(snapshot: Snapshot, ref: Ref, data: Ref) -> Iterator[Copied]:
    """Yield a record for each completed Job of a CronJob that backed up `data`.

    If the CronJob mounts the data, a Job counts only if it mounted the data too. Otherwise, a Job counts if it
    refers to the same hostnames as the CronJob does now. A success that is newer than all remaining Jobs is
    taken from the CronJob's status.
    """
    cron_job, latest_completion = snapshot.get(ref), ""
    is_mounted = _mounts_data(ref, cron_job, data)
    owned_jobs = snapshot.derived(PodIndex).owned.get(ref, ())
    # Only the latest log is read, so assume that earlier Jobs skipped data too.
    incomplete_job = next(
        (job_ref for job_ref in owned_jobs if job_ref in snapshot.derived(_find_incomplete_jobs)), None
    )
    doubt = f"the log of {incomplete_job} reports skipped data" if incomplete_job else ""
    for job_ref in owned_jobs:
        job = snapshot.get(job_ref)
        if (complete_condition := get_condition(job, "Complete")).get("status") != "True":
            continue
        completion_time = (
            time_at(job, "status.completionTime")
            or time_at(complete_condition, "lastTransitionTime")
            or get_creation_time(job)
        )
        latest_completion = max(latest_completion, completion_time)
        if is_mounted:
            has_same_source = _mounts_data(ref, job, data)
        else:
            has_same_source = extract_hostnames(job) == extract_hostnames(cron_job)
        if has_same_source:
            part, node_doubt = _describe_coverage(snapshot, ref, job_ref, data) if is_mounted else ("", "")
            yield Copied(
                data, job_ref, get_creation_time(job), completion_time, part=part, doubt=doubt or node_doubt
            )
    if (last_success := time_at(cron_job, "status.lastSuccessfulTime")) > latest_completion:
        record = infer_from_status(snapshot, ref, data, last_success, "spec.jobTemplate")
        part, node_doubt = _describe_coverage(snapshot, ref, ref, data) if is_mounted else ("", "")
        yield replace(record, part=part, doubt=record.doubt or doubt or node_doubt)


def _mounts_data(cron_job: Ref, job: JsonObject, data: Ref) -> bool:
    if data.kind == INLINE_VOLUME:
        return bool(inline_copies.list_visible_parts(cron_job, job, data))
    return data.namespace == cron_job.namespace and bool(_list_mounted_folders(job, data))


def _describe_coverage(snapshot: Snapshot, cron_job: Ref, job: Ref, data: Ref) -> tuple[str, str]:
    """Return which part of the data a Job backs up ("" for all), and why that is uncertain ("" if certain)."""
    if data.kind == INLINE_VOLUME:
        return inline_copies.describe_coverage(snapshot, cron_job, job, data)
    return _describe_mounted_part(snapshot, snapshot.get(job), data), ""


def _find_incomplete_jobs(snapshot: Snapshot) -> set[Ref | None]:
    """Return the successful Jobs whose logs report skipped data (`jobs.BACKUP_INCOMPLETE`)."""
    succeeded_pod_logs = (
        log for log in snapshot.logs if text_at(snapshot.get(log.pod), "status.phase") == "Succeeded"
    )
    return {
        get_owner(snapshot, log.pod) for log in succeeded_pod_logs if OMITTED_DATA_PATTERN.search(log.text)
    }


def _list_mounted_folders(manifest: JsonObject, pvc: Ref) -> set[PurePosixPath]:
    mounts = list_pvc_mounts(get_pod_template(manifest), pvc.name, "containers", "initContainers")
    return {PurePosixPath(text_at(mount, "subPath", "subPathExpr")) for mount in mounts}


def _describe_mounted_part(snapshot: Snapshot, job: JsonObject, pvc: Ref) -> str:
    """Describe the part of a PVC that a Job mounts; "" if that covers everything the applications use."""
    mounted_folders, pvc_users = _list_mounted_folders(job, pvc), snapshot.derived(PvcUsers)
    applications = (workload for workload in pvc_users.workloads.get(pvc, ()) if workload.kind != "CronJob")
    volume_root = {PurePosixPath()}
    used_folders = {
        folder
        for workload in applications
        for folder in _list_mounted_folders(snapshot.get(workload), pvc) or volume_root
    } or volume_root
    if all(
        any(folder.is_relative_to(mounted_folder) for mounted_folder in mounted_folders)
        for folder in used_folders
    ):
        return ""
    return f"the folder {join_with_and(sorted(map(str, mounted_folders)))}"


def extract_hostnames(item: JsonObject) -> set[str]:
    """Return the hostnames in the commands, arguments and environment variables of a workload's manifest."""
    texts = (
        text
        for container in get_containers(get_pod_template(item))
        for text in texts_at(container, "command", "args", "env.value")
    )
    return {host for text in texts for host, _ in extract_addresses(text)}


def _describe_containers(manifest: JsonObject) -> list[str]:
    return [
        f"{container.get('name')} {container.get('image')} {container.get('command')}"
        for container in get_containers(get_pod_template(manifest))
    ]


def _split_volumes(manifest: JsonObject) -> tuple[list[JsonObject], list[JsonObject]]:
    """Return a workload's read-only volumes and its writable volumes."""
    pod = get_pod_template(manifest)
    read_only_volumes: list[JsonObject] = []
    writable_volumes: list[JsonObject] = []
    for volume in filter_mappings(mapping_or_empty(pod, "spec").get("volumes")):
        if volume_mounts := inline_volumes.list_mounts(pod, volume):
            is_read_only = inline_volumes.is_read_only(volume) or all(
                mount.get("readOnly") for mount in volume_mounts
            )
            (read_only_volumes if is_read_only else writable_volumes).append(volume)
    return read_only_volumes, writable_volumes


def _list_pvcs(ref: Ref, volumes: Sequence[JsonObject]) -> list[Ref]:
    names = (text_at(volume, "persistentVolumeClaim.claimName") for volume in volumes)
    return [Ref(PVC_KIND, ref.namespace, name) for name in names if name]


def _holds_application_data(snapshot: Snapshot, pvc: Ref) -> bool:
    users = snapshot.derived(PvcUsers).workloads.get(pvc, ())
    return any(workload.kind != "CronJob" for workload in users) and not jobs.has_backup_name(pvc.name)


def _find_dumped_data(snapshot: Snapshot, ref: Ref, cron_job: JsonObject) -> list[Ref]:
    """Return the volumes of the database that a CronJob connects to.

    Other servers that the CronJob connects to are ignored, because they may be backup destinations.
    """
    pvc_users, images = snapshot.derived(PvcUsers), _get_image_names(cron_job)
    # An etcd CronJob backs up the control plane's etcd, unless a workload in its namespace has the same image.
    if any("etcd" in name for name in (ref.name, *images)) and not _find_workloads_with_images(
        snapshot, ref.namespace, images
    ):
        return [ETCD]
    called_servers = [
        server
        for server in find_called_workloads(snapshot, ref)
        if mounts_database_volume(snapshot.get(server)) or images & _get_image_names(snapshot.get(server))
    ]
    # The host may be in a Secret. A dump is usually made with the server's own image.
    same_image_servers = [
        server
        for server in _find_workloads_with_images(snapshot, ref.namespace, images)
        if mounts_database_volume(snapshot.get(server))
    ]
    servers = called_servers or (same_image_servers if len(same_image_servers) == 1 else [])
    return [
        volume
        for server in servers
        for volume in pvc_users.claims(server) or inline_volumes.find_written_by(snapshot, server)
    ]


def find_called_workloads(snapshot: Snapshot, ref: Ref) -> list[Ref]:
    """Return the workloads behind the Services that an object's configuration refers to."""
    targets = (reference.target for reference in snapshot.derived(ReferenceIndex).of.get(ref, ()))
    services = (target for target in targets if target.kind == "Service")
    return [
        *dict.fromkeys(server for service in services for server in find_service_backends(snapshot, service))
    ]


def find_service_backends(snapshot: Snapshot, service: Ref) -> list[Ref]:
    """Return the workloads whose pods a Service selects."""
    pods, selector = snapshot.derived(PodIndex), mapping_or_empty(snapshot.get(service), "spec", "selector")
    return [*dict.fromkeys(map(pods.top, pods.labelled(service.namespace, selector)))] if selector else []


def _find_workloads_with_images(snapshot: Snapshot, namespace: str, images: set[str]) -> list[Ref]:
    workloads = {**snapshot.of("Deployment", namespace), **snapshot.of("StatefulSet", namespace)}
    return [ref for ref, manifest in workloads.items() if images & _get_image_names(manifest)]


def _get_image_names(manifest: JsonObject) -> set[str]:
    """Return short image names such as "postgres". Skip init containers, whose images are often generic."""
    main = filter_mappings(mapping_or_empty(get_pod_template(manifest), "spec").get("containers"))
    return {
        str(container.get("image")).partition("@")[0].rpartition("/")[2].partition(":")[0]
        for container in main
    }


def _list_active_runs(snapshot: Snapshot, ref: Ref) -> Iterator[Run]:
    """Yield a CronJob's active Jobs. The `jobs` module checks finished Jobs."""
    for job in snapshot.derived(PodIndex).owned.get(ref, ()):
        item = snapshot.get(job)
        if mapping_or_empty(item, "status").get("active"):
            yield Run(job, "running", time_at(item, "status.startTime") or get_creation_time(item))
