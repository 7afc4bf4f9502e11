"""Persistent volumes that pods declare inline, without a PVC: hostPath, NFS, iSCSI, CSI and others.

Such a volume is not an API object, so it is named after its source: "InlineVolume home/hostPath:/srv/postgres".
"""

import posixpath
import re
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field
from pathlib import PurePosixPath

from clusterspec.check.health.backups import host_paths
from clusterspec.check.health.backups.model import INLINE_SOURCE_FIELDS, INLINE_VOLUME
from clusterspec.check.health.backups.objects import is_made_by_a_tool, text_at
from clusterspec.check.health.fields import (
    WORKLOAD_KINDS,
    PodIndex,
    get_containers,
    get_owner,
    get_pod_template,
    is_alive,
    is_scratch,
)
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.core.findings.ref import Ref
from clusterspec.core.jsonobjects import JsonObject, filter_mappings, mapping_or_empty

_EPHEMERAL_DRIVER = re.compile(
    r"secret|cert|spiffe|vault|identity|image|shared-?resource|ephemeral|scratch|hostpath|lvm|datadog|dynatrace"
)
"""CSI drivers whose inline volumes hold credentials, sockets, images or scratch space."""
_HELPER_POD_NAME = re.compile(r".+-pvc-[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}")
"""The pods with which local-path-provisioner and OpenEBS create or delete the directory of one PV."""
_PROVISIONER_VARIABLES = frozenset({"PROVISIONER_NAME", "PV_DIR"})
"""Environment variables of nfs-subdir-external-provisioner and hostpath-provisioner."""


@dataclass(frozen=True, slots=True)
class Usage:
    """How the workloads of one namespace use an inline volume.

    `writers` mount it writable. For a hostPath, `nodes` are the nodes of their pods; each node has its own data.
    """

    writers: set[Ref] = field(default_factory=set[Ref])
    nodes: set[str] = field(default_factory=set[str])


def find_all(snapshot: Snapshot) -> Mapping[Ref, Usage]:
    """Return the inline volumes to which an application can write data."""
    return snapshot.derived(_index_volumes)


def _index_volumes(snapshot: Snapshot) -> dict[Ref, Usage]:
    usages: dict[Ref, Usage] = {}
    for workload, pod in _list_pod_templates(snapshot):
        for ref in _list_data_volumes(workload, pod):
            if not (is_made_by_a_tool(snapshot, workload) or is_scratch(snapshot, workload)):
                usage = usages.setdefault(ref, Usage())
                usage.writers.add(workload)
                # A backup that runs on the wrong node must not count as a location of the data.
                if is_host_path(ref) and workload.kind != "CronJob" and (node := read_node_name(pod)):
                    usage.nodes.add(node)
    return usages


def _list_pod_templates(snapshot: Snapshot) -> Iterator[tuple[Ref, JsonObject]]:
    """Yield each pod and pod template with its workload. A workload that is scaled to 0 keeps its data."""
    pods = snapshot.derived(PodIndex)
    for kind in (*WORKLOAD_KINDS, "CronJob", "Pod"):
        for ref, item in snapshot.of(kind).items():
            workload = pods.top(ref)
            if kind == "Pod" and workload == ref:
                # A dump may have a pod without its controller.
                controller = get_owner(snapshot, ref)
                workload = controller if controller and controller.kind in {"DaemonSet", "Job"} else ref
            is_current = is_alive(item) if kind == "Pod" else workload == ref
            if is_current and workload.kind != "Job":
                yield workload, get_pod_template(item)


def _is_provisioner(workload: Ref, pod: JsonObject) -> bool:
    """Whether a pod manages the directories of PVs. Their data is already listed per PVC."""
    return (workload.kind == "Pod" and bool(_HELPER_POD_NAME.fullmatch(workload.name))) or any(
        variable.get("name") in _PROVISIONER_VARIABLES
        for container in get_containers(pod)
        if "provisioner" in f"{workload.name} {text_at(container, 'image')}"
        for variable in filter_mappings(container.get("env"))
    )


def _list_data_volumes(workload: Ref, pod: JsonObject) -> Iterator[Ref]:
    for volume in filter_mappings(mapping_or_empty(pod, "spec").get("volumes")):
        ref = identify_volume(workload, volume)
        if ref is None or is_read_only(volume) or _is_provisioner(workload, pod):
            continue
        mounts = [mount for mount in list_mounts(pod, volume) if not mount.get("readOnly")]
        if is_host_path(ref):
            mounts = [mount for mount in mounts if host_paths.holds_data(workload, pod, volume, mount)]
        for mount in mounts:
            yield append_sub_path(ref, mount)


def identify_volume(workload: Ref, volume: JsonObject) -> Ref | None:
    """Return the name of a pod's volume; None unless it is inline and outlives the pod."""
    source_type = next((key for key in volume if key in INLINE_SOURCE_FIELDS), None)
    if source_type is None or _EPHEMERAL_DRIVER.search(text_at(volume, "csi.driver")):
        return None
    source = mapping_or_empty(volume, source_type)
    values = [
        posixpath.normpath(str(source[key])) for key in INLINE_SOURCE_FIELDS[source_type] if key in source
    ] or [workload.name, str(volume.get("name"))]
    return Ref(INLINE_VOLUME, workload.namespace, ":".join((source_type, *values)))


def append_sub_path(ref: Ref, mount: JsonObject) -> Ref:
    """Return the part of a volume that a mount exposes."""
    sub_path = text_at(mount, "subPath")
    return Ref(ref.kind, ref.namespace, posixpath.normpath(f"{ref.name}/{sub_path}")) if sub_path else ref


def list_mounts(pod: JsonObject, volume: JsonObject) -> list[JsonObject]:
    """Return the volumeMounts of all containers that refer to a volume."""
    mounts = (
        mount for container in get_containers(pod) for mount in filter_mappings(container.get("volumeMounts"))
    )
    return [mount for mount in mounts if mount.get("name") == volume.get("name")]


def is_read_only(volume: JsonObject) -> bool:
    """Whether the volume's source makes every mount read-only."""
    return any(mapping_or_empty(volume, key).get("readOnly") for key in volume)


def is_host_path(ref: Ref) -> bool:
    """Whether an inline volume is a directory of a node."""
    return ref.name.startswith("hostPath:")


def contains(outer: Ref | None, inner: Ref | None) -> bool:
    """Whether two volumes have the same source, or the second is a subdirectory of the first."""
    if outer is None or inner is None:
        return False
    # Volumes that are named after their source, such as an NFS path, can be shared across namespaces.
    is_comparable = outer.namespace == inner.namespace or INLINE_SOURCE_FIELDS.get(
        outer.name.partition(":")[0]
    )
    return bool(is_comparable) and PurePosixPath(inner.name).is_relative_to(outer.name)


def read_node_name(pod: JsonObject) -> str:
    """Return the node that a pod or a pod template is bound to; "" if it names none."""
    hostname = mapping_or_empty(pod, "spec", "nodeSelector").get("kubernetes.io/hostname")
    return text_at(pod, "spec.nodeName") or str(hostname or "")


def find_written_by(snapshot: Snapshot, workload: Ref) -> list[Ref]:
    """Return the inline volumes to which a workload writes data."""
    return [ref for ref, usage in find_all(snapshot).items() if workload in usage.writers]


def is_absent(snapshot: Snapshot, ref: Ref) -> bool:
    """Whether an API object or an inline volume is known not to exist."""
    if ref.kind != INLINE_VOLUME:
        return snapshot.lacks(ref)
    return snapshot.knows("Pod", ref.namespace) and ref not in find_all(snapshot)
