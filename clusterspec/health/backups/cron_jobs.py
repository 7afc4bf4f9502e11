"""Detects CronJobs that back up a mounted PVC or dump a database.

The API does not show what a script does, so a CronJob is only a presumed backup unless it is annotated as one.

A snapshot is an in-memory copy of the cluster's objects. `data` refers to the PVCs, databases or inline volumes
(such as hostPath or NFS volumes in a pod spec) that are backed up. A `Copied` record is evidence that one Job
backed up such data; its `doubt` field says why the evidence is uncertain. `Backup.guess` is the message that
asks the user to confirm a presumed backup, and `Backup.plan` is the CronJob.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import replace
from fnmatch import fnmatchcase
from pathlib import PurePosixPath

from clusterspec.findings.ref import Ref
from clusterspec.health.backups import inline_copies, inline_volumes, postgres
from clusterspec.health.backups.model import CLAIM, ETCD, INLINE_VOLUME, Backup, Copied, Needed, Run
from clusterspec.health.backups.objects import (
    Users,
    infer_from_status,
    is_redacted,
    of_kind,
    text_at,
    texts_at,
    time_at,
)
from clusterspec.health.backups.tools import DECLARATION
from clusterspec.health.fields import Pods, containers, get_creation_time, owner, template
from clusterspec.health.logs.lines import OMITTED
from clusterspec.health.network.addresses import addresses
from clusterspec.health.operators.suspensions import is_suspended
from clusterspec.health.references.index import References
from clusterspec.health.snapshot import Snapshot
from clusterspec.health.storage.persistence import keeps_a_database
from clusterspec.health.workloads import jobs
from clusterspec.jsonobjects import JsonObject, table, tables
from clusterspec.kube.conditions import condition
from clusterspec.text import join_with_and


def backups(snapshot: Snapshot) -> Iterator[Backup]:
    """Yield the CronJobs that are annotated as backups, or whose names or mounts suggest a backup."""
    for ref, item in snapshot.of("CronJob").items():
        read, written = _split_volumes(item)
        folders = [volume for volume in written if volume.keys() & {"hostPath", "nfs"}]
        declaration = table(item, "metadata", "annotations").get(DECLARATION)
        if isinstance(declaration, str) and not is_redacted(declaration):
            data, guess = _resolve_annotation(snapshot, ref, declaration), ""
            source_refs = {
                *data,
                *(claim for database in data for claim in postgres.claims(snapshot, database)),
            }
            destinations = [claim for claim in _list_pvcs(ref, written) if data and claim not in source_refs]
        else:
            sources, destinations = _sources_and_destinations(snapshot, ref, read, written)
            copies = any(source in _list_pvcs(ref, read) for source in sources) and (destinations or folders)
            if not (copies or is_named_as_backup(snapshot, ref)):
                continue
            data = [
                *dict.fromkeys(
                    (
                        *(sources or _find_dumped_data(snapshot, ref, item)),
                        *inline_copies.find_mounted(snapshot, ref, read),
                    )
                )
            ] or [
                volume
                for volume in inline_copies.find_mounted(snapshot, ref, written)
                if not jobs.has_backup_name(volume.name)
            ]
            guess = _suggest_annotation(ref, data)
        if data or destinations:
            yield Backup(
                "CronJob",
                ref,
                tuple(data),
                is_named=True,
                schedules=(text_at(item, "spec.schedule"),),
                zone=text_at(item, "spec.timeZone"),
                is_suspended=is_suspended(item),
                last_success=time_at(item, "status.lastSuccessfulTime"),
                runs=tuple(_list_active_runs(snapshot, ref)),
                needs=tuple(Needed(claim, "destination", ref) for claim in destinations),
                writes_to_node=any("hostPath" in volume for volume in _exclude_sources(ref, folders, data)),
                copied=tuple(
                    replace(copy, doubt=guess or copy.doubt)
                    for stored in data
                    for copy in _collect_evidence(snapshot, ref, stored)
                ),
                guess=guess,
            )


def is_named_as_backup(snapshot: Snapshot, ref: Ref) -> bool:
    """Whether a workload is a CronJob whose name, image or command suggests a backup."""
    return ref.kind == "CronJob" and jobs.has_backup_name(ref.name, *_describe_containers(snapshot.get(ref)))


def list_nfs_destinations(snapshot: Snapshot, backup: Backup) -> list[str]:
    """Return the NFS servers to which a CronJob may write its backup."""
    item = snapshot.get(backup.plan)
    read_only, _ = _split_volumes(item)
    volumes = [
        volume for volume in tables(table(template(item), "spec").get("volumes")) if volume not in read_only
    ]
    return [
        server
        for volume in _exclude_sources(backup.plan, volumes, backup.data)
        for server in texts_at(volume, "nfs.server")
    ]


def _exclude_sources(ref: Ref, volumes: Sequence[JsonObject], data: Sequence[Ref]) -> list[JsonObject]:
    return [volume for volume in volumes if not inline_copies.exposes(ref, volume, data)]


def _suggest_annotation(ref: Ref, data: Sequence[Ref]) -> str:
    names = (
        source.name if source.namespace in {"", ref.namespace} else f"{source.namespace}/{source.name}"
        for source in data
    )
    return (
        f"{ref} looks like a backup; to confirm this, add the annotation "
        f'{DECLARATION}: "{",".join(names) or "NAME"}" (or an empty value if it is not a backup)'
    )


def _resolve_annotation(snapshot: Snapshot, ref: Ref, declaration: str) -> list[Ref]:
    """Resolve the names in the backup annotation. An unknown name becomes a missing PVC."""
    sources: list[Ref] = []
    for pattern in declaration.replace(",", " ").split():
        if ":" in pattern:
            sources += inline_copies.resolve_declared(snapshot, ref, pattern)
            continue
        other, _, name = pattern.rpartition("/")
        namespace = other or ref.namespace
        databases = (
            source for source in of_kind(snapshot, postgres.CLUSTER) if source.namespace == namespace
        )
        matches = [
            source
            for source in (*databases, *snapshot.of(CLAIM, namespace))
            if fnmatchcase(source.name, name)
        ]
        sources += matches or [ETCD if pattern == ETCD.name else Ref(CLAIM, namespace, name)]
    return [*dict.fromkeys(sources)]


def _collect_evidence(snapshot: Snapshot, ref: Ref, data: Ref) -> Iterator[Copied]:
    """Yield a record for each completed Job of a CronJob that backed up `data`.

    If the CronJob mounts the data, a Job counts only if it mounted the data too. Otherwise, a Job counts if it
    refers to the same hostnames as the CronJob does now. A success that is newer than all remaining Jobs is
    taken from the CronJob's status.
    """
    item, newest = snapshot.get(ref), ""
    is_mounted = _mounts_data(ref, item, data)
    own_jobs = snapshot.derived(Pods).owned.get(ref, ())
    # Only the latest log is read, so assume that earlier Jobs skipped data too.
    omitting = next((name for name in own_jobs if name in snapshot.derived(_find_incomplete_jobs)), None)
    doubt = f"the log of {omitting} reports skipped data" if omitting else ""
    for name in own_jobs:
        job = snapshot.get(name)
        if (end := condition(job, "Complete")).get("status") != "True":
            continue
        ended = (
            time_at(job, "status.completionTime")
            or time_at(end, "lastTransitionTime")
            or get_creation_time(job)
        )
        newest = max(newest, ended)
        if _mounts_data(ref, job, data) if is_mounted else named_hosts(job) == named_hosts(item):
            part, node_doubt = _describe_coverage(snapshot, ref, name, data) if is_mounted else ("", "")
            yield Copied(data, name, get_creation_time(job), ended, part=part, doubt=doubt or node_doubt)
    if (last := time_at(item, "status.lastSuccessfulTime")) > newest:
        copied = infer_from_status(snapshot, ref, data, last, "spec.jobTemplate")
        part, node_doubt = _describe_coverage(snapshot, ref, ref, data) if is_mounted else ("", "")
        yield replace(copied, part=part, doubt=copied.doubt or doubt or node_doubt)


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
    ended = (log for log in snapshot.logs if text_at(snapshot.get(log.pod), "status.phase") == "Succeeded")
    return {owner(snapshot, log.pod) for log in ended if OMITTED.search(log.text)}


def _list_mounted_folders(item: JsonObject, claim: Ref) -> set[PurePosixPath]:
    """Return the folders of a PVC that the containers of a workload mount."""
    pod = template(item)
    volumes = [
        volume.get("name")
        for volume in tables(table(pod, "spec").get("volumes"))
        if text_at(volume, "persistentVolumeClaim.claimName") == claim.name
    ]
    return {
        PurePosixPath(text_at(mount, "subPath", "subPathExpr"))
        for container in containers(pod)
        for mount in tables(container.get("volumeMounts"))
        if mount.get("name") in volumes
    }


def _describe_mounted_part(snapshot: Snapshot, job: JsonObject, claim: Ref) -> str:
    """Describe the part of a PVC that a Job mounts; "" if that covers everything the applications use."""
    mounted_folders, users = _list_mounted_folders(job, claim), snapshot.derived(Users)
    applications = (user for user in users.workloads.get(claim, ()) if user.kind != "CronJob")
    whole = {PurePosixPath()}
    used = {
        folder
        for user in applications
        for folder in _list_mounted_folders(snapshot.get(user), claim) or whole
    } or whole
    if all(any(folder.is_relative_to(copied) for copied in mounted_folders) for folder in used):
        return ""
    return f"the folder {join_with_and(sorted(map(str, mounted_folders)))}"


def named_hosts(item: JsonObject) -> set[str]:
    """Return the hostnames in the commands, arguments and environment variables of a workload's manifest."""
    texts = (
        text
        for container in containers(template(item))
        for text in texts_at(container, "command", "args", "env.value")
    )
    return {host for text in texts for host, _ in addresses(text)}


def _describe_containers(item: JsonObject) -> list[str]:
    return [
        f"{container.get('name')} {container.get('image')} {container.get('command')}"
        for container in containers(template(item))
    ]


def _split_volumes(item: JsonObject) -> tuple[list[JsonObject], list[JsonObject]]:
    """Return a workload's read-only volumes and its writable volumes."""
    mounts = [
        mount for container in containers(template(item)) for mount in tables(container.get("volumeMounts"))
    ]
    read: list[JsonObject] = []
    written: list[JsonObject] = []
    for volume in tables(table(template(item), "spec").get("volumes")):
        if volume_mounts := [mount for mount in mounts if mount.get("name") == volume.get("name")]:
            only_read = inline_volumes.is_read_only(volume) or all(
                mount.get("readOnly") for mount in volume_mounts
            )
            (read if only_read else written).append(volume)
    return read, written


def _list_pvcs(ref: Ref, volumes: Sequence[JsonObject]) -> list[Ref]:
    names = (text_at(volume, "persistentVolumeClaim.claimName") for volume in volumes)
    return [Ref(CLAIM, ref.namespace, name) for name in names if name]


def _sources_and_destinations(
    snapshot: Snapshot, ref: Ref, read: Sequence[JsonObject], written: Sequence[JsonObject]
) -> tuple[list[Ref], list[Ref]]:
    """Split a CronJob's PVCs into backup sources and destinations.

    A writable PVC is a source only if an application also mounts it and its name does not suggest a backup.
    """
    users = snapshot.derived(Users).workloads
    writable = _list_pvcs(ref, written)
    sources = _list_pvcs(ref, read) or [
        claim
        for claim in writable
        if any(user.kind != "CronJob" for user in users.get(claim, ()))
        and not jobs.has_backup_name(claim.name)
    ]
    return sources, [claim for claim in writable if claim not in sources]


def _find_dumped_data(snapshot: Snapshot, ref: Ref, item: JsonObject) -> list[Ref]:
    """Return the volumes of the database that a CronJob connects to.

    Other servers that the CronJob connects to are ignored, because they may be backup destinations.
    """
    users, images = snapshot.derived(Users), _images(item)
    if any("etcd" in name for name in (ref.name, *images)) and not _servers_with(
        snapshot, ref.namespace, images
    ):
        return [ETCD]
    called = [
        server
        for server in find_called_workloads(snapshot, ref)
        if keeps_a_database(snapshot.get(server)) or images & _images(snapshot.get(server))
    ]
    # The host may be in a Secret. A dump is usually made with the server's own image.
    same_image_servers = [
        server
        for server in _servers_with(snapshot, ref.namespace, images)
        if keeps_a_database(snapshot.get(server))
    ]
    servers = called or (same_image_servers if len(same_image_servers) == 1 else [])
    return [
        volume
        for server in servers
        for volume in users.claims(server) or inline_volumes.find_written_by(snapshot, server)
    ]


def find_called_workloads(snapshot: Snapshot, ref: Ref) -> list[Ref]:
    """Return the workloads behind the Services that an object's configuration refers to."""
    targets = (reference.target for reference in snapshot.derived(References).of.get(ref, ()))
    services = (target for target in targets if target.kind == "Service")
    return [
        *dict.fromkeys(server for service in services for server in find_service_backends(snapshot, service))
    ]


def find_service_backends(snapshot: Snapshot, service: Ref) -> list[Ref]:
    """Return the workloads whose pods a Service selects."""
    pods, selector = snapshot.derived(Pods), table(snapshot.get(service), "spec", "selector")
    return [*dict.fromkeys(map(pods.top, pods.labelled(service.namespace, selector)))] if selector else []


def _servers_with(snapshot: Snapshot, namespace: str, images: set[str]) -> list[Ref]:
    workloads = {**snapshot.of("Deployment", namespace), **snapshot.of("StatefulSet", namespace)}
    return [ref for ref, item in workloads.items() if images & _images(item)]


def _images(item: JsonObject) -> set[str]:
    """Return short image names such as "postgres". Skip init containers, whose images are often generic."""
    main = tables(table(template(item), "spec").get("containers"))
    return {
        str(container.get("image")).partition("@")[0].rpartition("/")[2].partition(":")[0]
        for container in main
    }


def _list_active_runs(snapshot: Snapshot, ref: Ref) -> Iterator[Run]:
    """Yield a CronJob's active Jobs. The `jobs` module checks finished Jobs."""
    for job in snapshot.derived(Pods).owned.get(ref, ()):
        if table(snapshot.get(job), "status").get("active"):
            yield Run(
                job,
                "running",
                time_at(snapshot.get(job), "status.startTime") or get_creation_time(snapshot.get(job)),
            )
