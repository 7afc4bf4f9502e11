"""Find data that should be persistent but would be lost with its pod, or was left on an old PVC."""

import re
from collections.abc import Iterator
from itertools import pairwise

from clusterspec.check.health.fields import (
    PodIndex,
    get_containers,
    get_creation_time,
    get_desired_replicas,
    get_pod_template,
)
from clusterspec.check.health.references.index import ReferenceIndex
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.check.health.storage import data_paths
from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.core.findings.rule import Rule
from clusterspec.core.jsonobjects import JsonObject, filter_mappings, mapping_or_empty

DATA_NOT_PERSISTENT = Rule(
    "DataNotPersistent",
    summary="A single-instance database, or the data of a workload with a PVC, is stored outside any "
    "persistent volume.",
    remediation="Save the data first; then mount a PVC at that path.",
    failing="A StatefulSet with one pod has `/var/lib/postgresql/data` on an emptyDir.",
    harmless="Three etcd members each use an emptyDir and can recover their data from one another.",
    check="references",
    level="warning",
    needs=("Pod",),
)
CLAIM_NOT_MOUNTED = Rule(
    "ClaimNotMounted",
    summary="A workload mounts no persistent volume, although a PVC exists for it.",
    remediation="Save the data first; then mount the PVC at the data directory.",
    failing="The Deployment `web` mounts nothing, and the PVC `web-data` still waits for its first pod.",
    harmless="The Pending PVC is called `web-backup`.",
    check="references",
    level="warning",
    grace=60,
    needs=("Pod", "PersistentVolumeClaim"),
)
CLAIM_REPLACED = Rule(
    "ClaimReplaced",
    summary="Within the last week, a rollout replaced a PVC with a new, empty one.",
    remediation="If the data is still needed, switch back to the previous PVC.",
    failing="A new version of a chart names its PVC differently.",
    harmless="The new PVC was populated from the previous PVC with `dataSourceRef`.",
    check="references",
    level="warning",
    needs=("ReplicaSet", "PersistentVolumeClaim"),
)

# /var/lib/postgresql/data, /bitnami/mariadb, /data/db
_DATABASE_FOLDER = re.compile(
    r"/(?:(?:var/lib|bitnami)/(?:postgresql|mysql|mariadb|mongodb|etcd)(?:/data)?|data/db|vault/(?:data|file))/?"
)
"""The data directories of common database images."""
_EPHEMERAL_VOLUMES = {"emptyDir", "configMap", "secret", "projected", "downwardAPI"}
_SAME_ROLLOUT_SECONDS = 60
_WEEK_SECONDS = 7 * 86400


def analyze(snapshot: Snapshot) -> Iterator[Finding]:
    """Report replaced PVCs, unmounted PVCs and data outside persistent volumes."""
    for deployment in snapshot.of("Deployment"):
        yield from _check_replaced_pvcs(snapshot, deployment)
    for workload, item in {**snapshot.of("Deployment"), **snapshot.of("StatefulSet")}.items():
        if not any(snapshot.derived(PodIndex).alive(workload)):
            continue
        findings: list[Finding] = []
        if all(_EPHEMERAL_VOLUMES & volume.keys() for _, volume in _list_mounts(item)):
            findings = [*_check_unmounted_pvcs(snapshot, workload)] or [
                *_check_empty_dir_database(workload, item)
            ]
        yield from findings or _check_data_paths(workload, item)


def _list_mounts(item: JsonObject) -> list[tuple[JsonObject, JsonObject]]:
    """Return each mount of a workload with its volume, which is empty for a volumeClaimTemplate."""
    volumes = {
        volume.get("name"): volume
        for volume in filter_mappings(mapping_or_empty(get_pod_template(item), "spec").get("volumes"))
    }
    return [
        (mount, volumes.get(mount.get("name"), {}))
        for container in get_containers(get_pod_template(item))
        for mount in (
            *filter_mappings(container.get("volumeMounts")),
            *filter_mappings(container.get("volumeDevices")),
        )
    ]


def mounts_database_volume(item: JsonObject) -> bool:
    """Whether a workload mounts a volume at the data directory of a common database image."""
    return any(_DATABASE_FOLDER.fullmatch(mount.get("mountPath", "")) for mount, _ in _list_mounts(item))


def _list_pvc_template_names(item: JsonObject) -> list[str]:
    pvc_templates = filter_mappings(mapping_or_empty(item, "spec").get("volumeClaimTemplates"))
    return [mapping_or_empty(pvc, "metadata").get("name", "") for pvc in pvc_templates]


def _map_volumes_to_pvcs(item: JsonObject) -> dict[str, str]:
    return {
        volume["name"]: pvc
        for volume in filter_mappings(mapping_or_empty(get_pod_template(item), "spec").get("volumes"))
        if (pvc := mapping_or_empty(volume, "persistentVolumeClaim").get("claimName"))
    }


def _is_used(snapshot: Snapshot, pvc: Ref) -> bool:
    return bool(snapshot.derived(ReferenceIndex).to.get(pvc))


def _check_data_paths(workload: Ref, item: JsonObject) -> Iterator[Finding]:
    """Report data in a container's own file system. Without a PVC, only single-replica databases count."""
    pvc_volume_names = {*_map_volumes_to_pvcs(item), *_list_pvc_template_names(item)}
    for container in filter_mappings(mapping_or_empty(get_pod_template(item), "spec").get("containers")):
        persistent_mounts = [
            mount["mountPath"]
            for mount in filter_mappings(container.get("volumeMounts"))
            if mount.get("name") in pvc_volume_names and not mount.get("readOnly")
        ]
        for setting in container.get(data_paths.UNMOUNTED_DATA_FIELD, ()):
            is_database = data_paths.DATABASE_SETTING_PATTERN.fullmatch(setting)
            if persistent_mounts:
                location = f"outside its volume at {', '.join(persistent_mounts)}"
            elif is_database and get_desired_replicas(workload, item) == 1:
                location = "on no volume"
            else:
                continue
            message = (
                f"{setting} puts the data of container {container['name']} {location}, "
                "so the data is lost when the container restarts"
            )
            yield Finding.of(DATA_NOT_PERSISTENT, workload, message, latent=True, aside=True)


def _check_empty_dir_database(workload: Ref, item: JsonObject) -> Iterator[Finding]:
    """Report a single-replica StatefulSet whose database is on an emptyDir.

    Other workloads are exempt: a Deployment may be a queue or a cache, and replicas restore each other.
    """
    if workload.kind != "StatefulSet" or get_desired_replicas(workload, item) != 1:
        return
    for mount, volume in _list_mounts(item):
        if "emptyDir" in volume and _DATABASE_FOLDER.fullmatch(mount.get("mountPath", "")):
            message = f"its database in {mount['mountPath']} is on an emptyDir, and is lost with its only pod"
            yield Finding.of(DATA_NOT_PERSISTENT, workload, message, latent=True)


def _check_unmounted_pvcs(snapshot: Snapshot, workload: Ref) -> Iterator[Finding]:
    """Report an unmounted PVC from the workload's template, or an unused Pending PVC named after it.

    A Bound PVC with such a name is ignored, because it may be a leftover.
    """
    from_templates = {
        f"{name}-{workload.name}-0" for name in _list_pvc_template_names(snapshot.get(workload))
    }
    for pvc, item in snapshot.of("PersistentVolumeClaim", workload.namespace).items():
        is_named_after_workload = re.fullmatch(rf"{re.escape(workload.name)}(-data|-pvc|-storage)?", pvc.name)
        is_pending_and_unused = mapping_or_empty(item, "status").get("phase") == "Pending" and not _is_used(
            snapshot, pvc
        )
        if pvc.name in from_templates or (is_named_after_workload and is_pending_and_unused):
            yield Finding.of(
                CLAIM_NOT_MOUNTED,
                workload,
                f"its containers do not mount {pvc} or any other persistent volume, so its data is lost with its pod",
                related=(pvc,),
                latent=True,
                young=snapshot.age(get_creation_time(item)) < CLAIM_NOT_MOUNTED.grace,
            )


def _check_replaced_pvcs(snapshot: Snapshot, deployment: Ref) -> Iterator[Finding]:
    """Report a rollout that switched to a new, empty PVC. A PVC created earlier may have been populated."""
    owned = snapshot.derived(PodIndex).owned.get(deployment, ())
    replica_sets = sorted(
        (snapshot.get(ref) for ref in owned if ref.kind == "ReplicaSet"), key=get_creation_time
    )
    for volume, name in _map_volumes_to_pvcs(snapshot.get(deployment)).items():
        new_pvc = Ref("PersistentVolumeClaim", deployment.namespace, name)
        for earlier, later in pairwise(replica_sets):
            old_pvc = Ref(new_pvc.kind, new_pvc.namespace, _map_volumes_to_pvcs(earlier).get(volume, name))
            has_switched = old_pvc != new_pvc and _map_volumes_to_pvcs(later).get(volume) == name
            rollout_age = snapshot.age(get_creation_time(later))
            if not has_switched or rollout_age >= _WEEK_SECONDS:
                continue
            new_item, old_status = snapshot.get(new_pvc), mapping_or_empty(snapshot.get(old_pvc), "status")
            came_with_rollout = (
                abs(snapshot.age(get_creation_time(new_item)) - rollout_age) < _SAME_ROLLOUT_SECONDS
            )
            is_empty = came_with_rollout and not mapping_or_empty(new_item, "spec", "dataSourceRef")
            is_abandoned = old_status.get("phase") == "Bound" and not _is_used(snapshot, old_pvc)
            if is_empty and is_abandoned:
                yield Finding.of(
                    CLAIM_REPLACED,
                    deployment,
                    f"its volume {volume} is now the new PVC {name}; its data is in {old_pvc}, which no pod mounts",
                    related=(old_pvc, new_pvc),
                    latent=True,
                    since=get_creation_time(later),
                )
