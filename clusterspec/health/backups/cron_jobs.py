"""CronJobs that copy a claim which they mount, or dump a database which they call."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from clusterspec.findings.ref import Ref
from clusterspec.health.backups.model import CLAIM, ETCD, Backup, Needed, Run
from clusterspec.health.backups.objects import Users, text_at, time_at
from clusterspec.health.fields import Pods, containers, created, template
from clusterspec.health.operators.suspensions import is_suspended
from clusterspec.health.references.index import References
from clusterspec.health.snapshot import Snapshot
from clusterspec.health.storage.persistence import keeps_a_database
from clusterspec.health.workloads import jobs
from clusterspec.jsonobjects import JsonObject, table, tables


def backups(snapshot: Snapshot) -> Iterator[Backup]:
    """Yield those that say that they are backups, and those that read an application's claim and write elsewhere."""
    for ref, item in snapshot.of("CronJob").items():
        read, written = _mounted(item)
        says_so = jobs.names_a_backup(ref.name, *_programs(item))
        sources, destinations = _sources_and_destinations(snapshot, ref, read, written)
        folders = [volume for volume in written if volume.keys() & {"hostPath", "nfs"}]
        copies = any(source in _claims(ref, read) for source in sources) and (destinations or folders)
        if not (says_so or copies):
            continue
        data = sources or _dumped(snapshot, ref, item)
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
                runs=tuple(_running(snapshot, ref)),
                needs=tuple(Needed(claim, "destination", ref) for claim in destinations),
                writes_to_node=any("hostPath" in volume for volume in folders),
            )


def _programs(item: JsonObject) -> list[str]:
    return [
        f"{container.get('name')} {container.get('image')} {container.get('command')}"
        for container in containers(template(item))
    ]


def _mounted(item: JsonObject) -> tuple[list[JsonObject], list[JsonObject]]:
    """Return the volumes that its containers can only read, and those that they can write."""
    mounts = [
        mount for container in containers(template(item)) for mount in tables(container.get("volumeMounts"))
    ]
    read: list[JsonObject] = []
    written: list[JsonObject] = []
    for volume in tables(table(template(item), "spec").get("volumes")):
        if own := [mount for mount in mounts if mount.get("name") == volume.get("name")]:
            only_read = table(volume, "persistentVolumeClaim").get("readOnly") or all(
                mount.get("readOnly") for mount in own
            )
            (read if only_read else written).append(volume)
    return read, written


def _claims(ref: Ref, volumes: Sequence[JsonObject]) -> list[Ref]:
    names = (text_at(volume, "persistentVolumeClaim.claimName") for volume in volumes)
    return [Ref(CLAIM, ref.namespace, name) for name in names if name]


def _sources_and_destinations(
    snapshot: Snapshot, ref: Ref, read: Sequence[JsonObject], written: Sequence[JsonObject]
) -> tuple[list[Ref], list[Ref]]:
    """A claim that it can write is a source only if an application has it too, and it is not named for backups."""
    users = snapshot.derived(Users).workloads
    writable = _claims(ref, written)
    sources = _claims(ref, read) or [
        claim
        for claim in writable
        if any(user.kind != "CronJob" for user in users.get(claim, ()))
        and not jobs.names_a_backup(claim.name)
    ]
    return sources, [claim for claim in writable if claim not in sources]


def _dumped(snapshot: Snapshot, ref: Ref, item: JsonObject) -> list[Ref]:
    """Return the data of the database that it calls. Another server that it calls may be where the copy goes."""
    users, images = snapshot.derived(Users), _images(item)
    if any("etcd" in name for name in (ref.name, *images)) and not _servers_with(
        snapshot, ref.namespace, images
    ):
        return [ETCD]
    called = [
        server
        for server in called_by(snapshot, ref)
        if keeps_a_database(snapshot.get(server)) or images & _images(snapshot.get(server))
    ]
    # The host may stand in a Secret. A dump is usually made with the server's own image.
    alike = [
        server
        for server in _servers_with(snapshot, ref.namespace, images)
        if keeps_a_database(snapshot.get(server))
    ]
    servers = called or (alike if len(alike) == 1 else [])
    return [claim for server in servers for claim in users.claims(server)]


def called_by(snapshot: Snapshot, ref: Ref) -> list[Ref]:
    """Return the workloads behind the Services that the settings of an object name."""
    pods = snapshot.derived(Pods)
    targets = (reference.target for reference in snapshot.derived(References).of.get(ref, ()))
    selectors = {
        service: table(snapshot.get(service), "spec", "selector")
        for service in targets
        if service.kind == "Service"
    }
    behind = (
        pods.labelled(service.namespace, selector) for service, selector in selectors.items() if selector
    )
    return [*dict.fromkeys(pods.top(member) for members in behind for member in members)]


def _servers_with(snapshot: Snapshot, namespace: str, images: set[str]) -> list[Ref]:
    workloads = {**snapshot.of("Deployment", namespace), **snapshot.of("StatefulSet", namespace)}
    return [ref for ref, item in workloads.items() if images & _images(item)]


def _images(item: JsonObject) -> set[str]:
    """Return the last part of the name of each image: "postgres". Init containers often have a general one."""
    main = tables(table(template(item), "spec").get("containers"))
    return {
        str(container.get("image")).partition("@")[0].rpartition("/")[2].partition(":")[0]
        for container in main
    }


def _running(snapshot: Snapshot, ref: Ref) -> Iterator[Run]:
    """`jobs` judges those that have ended."""
    for job in snapshot.derived(Pods).owned.get(ref, ()):
        if table(snapshot.get(job), "status").get("active"):
            yield Run(
                job, "running", time_at(snapshot.get(job), "status.startTime") or created(snapshot.get(job))
            )
