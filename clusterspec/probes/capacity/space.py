"""Measures disk space, inode, process and memory usage of nodes, volumes and pods.

Most figures come from the kubelet's stats summary. The summary omits hostPath volumes, so those are measured on the
node: both the file system's usage and the directory size against the volume's capacity.
"""

import re
from collections.abc import Iterator, Mapping

from clusterspec.core.findings.ref import Ref
from clusterspec.core.findings.rule import Rule
from clusterspec.core.jsonobjects import JsonObject, get_list, get_mapping
from clusterspec.core.kube.fields import namespace_of
from clusterspec.core.kube.objects import Objects, ref_of
from clusterspec.core.kube.pods import list_pvc_names
from clusterspec.core.kube.quantities import parse_quantity
from clusterspec.probes.capacity.levels import BYTES_UNIT, Level
from clusterspec.probes.cluster.kubeapi import Api
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.recovery.templates import WORKLOAD_KINDS, list_pod_templates
from clusterspec.probes.vantage import Vantage

DISK_NEARLY_FULL = Rule(
    "DiskNearlyFull",
    summary="A node's disk is near the level at which its kubelet evicts pods, or will reach it soon.",
    remediation="Expand the disk, or delete unneeded data.",
    failing="The disk is 88% full, and the kubelet evicts pods at 90%.",
    harmless="Usage rose once and has stayed at 60%.",
)
TOO_MANY_PROCESSES = Rule(
    "TooManyProcesses",
    summary="A node uses 90% of its kernel's process limit, or will reach the limit soon.",
    remediation="Find the pod that leaks processes, and set podPidsLimit.",
    failing="A pod accumulates zombie processes.",
    harmless="A node runs thousands of processes, of four million allowed.",
)
INODES_NEARLY_USED_UP = Rule(
    "InodesNearlyUsedUp",
    summary="A file system has used 90 % of its inodes, or will run out soon.",
    remediation="Delete files, or enlarge the file system.",
    failing="A cache has millions of small files on a half-empty volume.",
    harmless="The file system does not report an inode count.",
)
VOLUME_NEARLY_FULL = Rule(
    "VolumeNearlyFull",
    summary="A volume or a container's ephemeral storage is 90% full, or will be full soon.",
    remediation="Expand the storage, or delete unneeded data.",
    failing="A PVC at 70 % grows by 5 % a day.",
    harmless="A PVC grows for days, and is cleaned up each week.",
)
MEMORY_NEAR_LIMIT = Rule(
    "MemoryNearLimit",
    summary="A container uses 95 % of its memory limit, or will reach it soon.",
    remediation="Raise the memory limit, or find out why the container's memory usage grows.",
    failing="A program leaks 50 MiB a day.",
    harmless="The page cache fills the rest of the limit.",
)


_DEFAULT_EVICTION_THRESHOLDS = {"nodefs": "10%", "imagefs": "15%"}
"""A kubelet's defaults for the free space below which it evicts pods."""
_NEARLY_FULL_FRACTION = 0.95
_EXPAND_ADVICE = VOLUME_NEARLY_FULL.remediation
_MEASUREMENT_LINE = re.compile(r"absent||(\d+ +){5,}\d+ *")
_MEASURE_SCRIPT = """
for folder; do
  cd "/proc/1/root$folder" 2>/dev/null || { echo absent; continue; }
  set -- $(stat -f -c '%S %b %f %a %c %d' .) $(timeout 20 du -skx . 2>/dev/null | cut -f1)
  echo "$@"
done
"""
KINDS = ("Node", "Pod", "PersistentVolumeClaim", "PersistentVolume", *WORKLOAD_KINDS)
"""The kinds that `read_kubelet_levels` and `find_host_path_volumes` read."""


def read_kubelet_levels(api: Api, objects: Objects, node: str) -> list[Level]:
    """Return the usage figures from the stats summary of a node's kubelet. Raises CannotObserve."""
    proxy = f"/api/v1/nodes/{node}/proxy"
    summary = api.get(f"the summary of {node}", f"{proxy}/stats/summary") or {}
    settings = get_mapping(
        api.get(f"the kubelet configuration of {node}", f"{proxy}/configz") or {}, "kubeletconfig"
    )
    levels = list(
        _measure_node(
            Ref("Node", "", node), get_mapping(summary, "node"), get_mapping(settings, "evictionHard")
        )
    )
    workloads = list_pod_templates(objects)
    for stats in get_list(summary, "pods"):
        if pod := objects.get(Ref("Pod", stats["podRef"]["namespace"], stats["podRef"]["name"])):
            owner = next((template.workload for template in workloads if template.owns(pod)), ref_of(pod))
            levels += _measure_volumes(owner, pod, stats)
            levels += _measure_containers(owner, pod, stats)
    return levels


def _measure_node(node: Ref, stats: JsonObject, eviction: Mapping[str, str]) -> Iterator[Level]:
    disks = {"nodefs": get_mapping(stats, "fs"), "imagefs": get_mapping(stats, "runtime", "imageFs")}
    if disks["imagefs"].get("capacityBytes") == disks["nodefs"].get("capacityBytes"):
        del disks["imagefs"]
    for name, disk in disks.items():
        if size := disk.get("capacityBytes"):
            threshold = eviction.get(f"{name}.available", _DEFAULT_EVICTION_THRESHOLDS[name])
            reserve = (
                size * float(threshold[:-1]) / 100 if threshold.endswith("%") else parse_quantity(threshold)
            )
            # For imagefs, `usedBytes` counts only the images, so derive the usage from the free space.
            used = disk.get("usedBytes", 0) if name == "nodefs" else size - disk.get("availableBytes", 0)
            usable = max(used + disk.get("availableBytes", 0) - reserve, 1)
            yield Level(
                node,
                f"{name} until eviction",
                used,
                usable,
                DISK_NEARLY_FULL,
                _EXPAND_ADVICE,
                BYTES_UNIT,
                _NEARLY_FULL_FRACTION,
            )
            yield from _measure_inodes(node, f"inodes of {name}", disk)
    if max_pids := get_mapping(stats, "rlimit").get("maxpid"):
        advice = TOO_MANY_PROCESSES.remediation
        yield Level(
            node, "processes", stats["rlimit"].get("curproc", 0), max_pids, TOO_MANY_PROCESSES, advice
        )


def _measure_inodes(owner: Ref, resource_name: str, stats: JsonObject) -> Iterator[Level]:
    if total := stats.get("inodes"):
        used = total - stats.get("inodesFree", total)
        yield Level(
            owner, resource_name, used, total, INODES_NEARLY_USED_UP, INODES_NEARLY_USED_UP.remediation
        )


def _build_volume_level(owner: Ref, resource_name: str, used: float, limit: float) -> Level:
    return Level(owner, resource_name, used, limit, VOLUME_NEARLY_FULL, _EXPAND_ADVICE, BYTES_UNIT)


def _measure_volumes(owner: Ref, pod: JsonObject, stats: JsonObject) -> Iterator[Level]:
    size_limits = {
        volume["name"]: get_mapping(volume, "emptyDir").get("sizeLimit")
        for volume in get_list(pod, "spec", "volumes")
    }
    for volume in get_list(stats, "volume"):
        used = volume.get("usedBytes", 0)
        if pvc := get_mapping(volume, "pvcRef"):
            pvc_ref = Ref("PersistentVolumeClaim", pvc["namespace"], pvc["name"])
            yield _build_volume_level(pvc_ref, "space", used, used + volume.get("availableBytes", 0))
            yield from _measure_inodes(pvc_ref, "inodes", volume)
        elif size_limit := size_limits.get(volume["name"]):
            yield _build_volume_level(owner, f"emptyDir {volume['name']}", used, parse_quantity(size_limit))


def _measure_containers(owner: Ref, pod: JsonObject, stats: JsonObject) -> Iterator[Level]:
    limits = {
        container["name"]: get_mapping(container, "resources", "limits")
        for container in get_list(pod, "spec", "containers")
    }
    for container in get_list(stats, "containers"):
        name, limit = container["name"], limits.get(container["name"], {})
        if "memory" in limit:
            # Use RSS, which excludes the page cache, because the kernel can reclaim that cache.
            yield Level(
                owner,
                f"memory of {name}",
                get_mapping(container, "memory").get("rssBytes", 0),
                parse_quantity(limit["memory"]),
                MEMORY_NEAR_LIMIT,
                MEMORY_NEAR_LIMIT.remediation,
                BYTES_UNIT,
                _NEARLY_FULL_FRACTION,
            )
        if "ephemeral-storage" in limit:
            used = sum(get_mapping(container, part).get("usedBytes", 0) for part in ("rootfs", "logs"))
            limit_bytes = parse_quantity(limit["ephemeral-storage"])
            yield _build_volume_level(owner, f"files and logs of {name}", used, limit_bytes)


def find_host_path_volumes(objects: Objects) -> dict[str, dict[Ref, JsonObject]]:
    """Return the specs of the hostPath volumes in use, by node and PVC."""
    volumes_by_node: dict[str, dict[Ref, JsonObject]] = {}
    for pod in objects.all("Pod"):
        for name in list_pvc_names(pod["spec"]):
            pvc = objects.get(Ref("PersistentVolumeClaim", namespace_of(pod), name))
            volume = objects.get(Ref("PersistentVolume", "", get_mapping(pvc, "spec").get("volumeName", "")))
            if get_mapping(volume, "spec", "hostPath") and (node := pod["spec"].get("nodeName")):
                volumes_by_node.setdefault(node, {})[ref_of(pvc)] = volume["spec"]
    return volumes_by_node


def measure_host_paths(node: Vantage, volumes: Mapping[Ref, JsonObject]) -> list[Level]:
    """Measure one node's hostPath volumes, as returned by `find_host_path_volumes`, by running a script on the node.

    Each directory scan is limited to 20 seconds. Raises CannotObserve.
    """
    paths = [volume["hostPath"]["path"] for volume in volumes.values()]
    process = node.run(("/bin/sh", "-c", _MEASURE_SCRIPT, "sh", *paths), timeout=30.0 + 20 * len(paths))
    lines = process.stdout.splitlines()
    if process.returncode or len(lines) != len(paths) or not all(map(_MEASUREMENT_LINE.fullmatch, lines)):
        raise CannotObserve(
            "the volumes", node.name, process.stderr.strip() or "some volumes were not measured"
        )
    levels: list[Level] = []
    for (pvc, volume), line in zip(volumes.items(), lines, strict=True):
        if line in {"absent", ""}:
            continue
        block_size, blocks, free, available, inodes, free_inodes, *kibibytes = map(int, line.split())
        used = (blocks - free) * block_size
        levels.append(_build_volume_level(pvc, "space", used, used + available * block_size))
        levels += _measure_inodes(pvc, "inodes", {"inodes": inodes, "inodesFree": free_inodes})
        capacity_bytes = parse_quantity(get_mapping(volume, "capacity").get("storage"))
        # `kibibytes` is empty if the directory scan timed out.
        levels += (_build_volume_level(pvc, "content", size * 1024, capacity_bytes) for size in kibibytes)
    return levels
