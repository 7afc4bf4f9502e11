"""Check in the kernel's mount table that PVCs are really mounted in their containers. Read-only."""

import posixpath
import re
from collections import defaultdict
from collections.abc import Iterator, Sequence
from dataclasses import dataclass

from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.core.findings.rule import Rule
from clusterspec.core.jsonobjects import JsonObject, get_list, get_mapping, mapping_or_empty
from clusterspec.core.kube.fields import namespace_of
from clusterspec.core.kube.objects import Objects, ref_of, running_pods
from clusterspec.probes.cluster import snapshots
from clusterspec.probes.cluster.kubeapi import Api
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.vantage import Vantage

VOLUME_NOT_MOUNTED = Rule(
    "VolumeNotMounted",
    summary="A container writes to a plain node directory because its PVC is not mounted.",
    remediation="Copy the container's data out of the pod first, then restart the pod.",
    failing="The CSI driver reported success without mounting the volume.",
    harmless="The volume is intentionally a directory on the node.",
)
VOLUME_FOLDER_DELETED = Rule(
    "VolumeFolderDeleted",
    summary="The directory that backs a mounted PVC was deleted.",
    remediation="Restore the data, and restart the pod.",
    failing="Somebody has removed the folder of a local volume on its node.",
    harmless="The volume's directory exists but is empty.",
)
VOLUME_STALE = Rule(
    "VolumeStale",
    summary="The file system of a mounted PVC does not respond.",
    remediation="Check the volume's server or disk, and restart the pod.",
    failing="The NFS server was replaced, and the handle is stale.",
    harmless="The probe is not permitted to enter the folder.",
)
VOLUME_READ_ONLY = Rule(
    "VolumeReadOnly",
    summary="A PVC that its pod mounts for writing is read-only.",
    remediation="Read the kernel log of the pod's node: a full pool or a disk error makes a volume read-only.",
    failing="The kernel has remounted the volume after an I/O error.",
    harmless="The pod mounts the PVC with `readOnly: true`.",
)


_READ_MOUNTS_SCRIPT = r"""
while [ $# -gt 0 ]; do
  echo "container"
  pid=$(grep -l "$1" /proc/[0-9]*/cgroup 2>/dev/null | cut -d/ -f3 | sort -n | head -n 1)
  if [ -n "$pid" ] && cat "/proc/$pid/mountinfo" 2>/dev/null; then
    said=$(LC_ALL=C timeout -s KILL 5 stat -f -c ok "/proc/$pid/root$2/." 2>&1) || said="${said:-no answer}"
    echo "statfs ${said##*: }"
  fi
  shift 2
done
"""
_STATFS_SECONDS = 5
_DEAD_FILESYSTEM_ERRORS = re.compile(
    r"no answer|Killed|Stale|I/O error|Input/output error|not connected|Host is down"
)
"""C library error messages for a file system whose server, daemon or disk is gone."""
# /var/lib/kubelet/pods/UID/volumes/kubernetes.io~csi/pvc-1/mount
_KUBELET_DIRECTORY = re.compile(r"/pods/[^/]+/volumes/kubernetes\.io~[^/]+/")
_READ_ONLY_OPTIONS = frozenset({"ro", "emergency_ro", "shutdown"})
_ESCAPED = re.compile(r"\\([0-7]{3})")


@dataclass(frozen=True, slots=True)
class Mount:
    """A PVC mount of a running container, as declared in the pod spec. `claim` refers to the PVC."""

    claim: Ref
    pod: Ref
    container: str
    container_id: str
    path: str
    writable: bool


@dataclass(frozen=True, slots=True)
class Mounted:
    """A PVC mount as the kernel reports it.

    Attributes:
        root: The directory within the source file system that is mounted.
        options: The mount options together with the file system's options.
        statfs: "ok" if statfs(2) succeeded on the mount point, and otherwise the error message.

    """

    mount: Mount
    root: str
    options: frozenset[str]
    statfs: str


def list_pvc_mounts(api: Api) -> dict[str, list[Mount]]:
    """Return the PVC mounts in all running containers, by node."""
    objects = snapshots.take_snapshot(api, "Pod", "PersistentVolumeClaim", "PersistentVolume")
    mounts_by_node = defaultdict[str, list[Mount]](list)
    for pod in running_pods(objects):
        for mount in _list_pod_mounts(objects, pod):
            mounts_by_node[pod["spec"]["nodeName"]].append(mount)
    return dict(mounts_by_node)


def _list_pod_mounts(objects: Objects, pod: JsonObject) -> Iterator[Mount]:
    pvc_sources = {
        volume["name"]: get_mapping(volume, "persistentVolumeClaim")
        for volume in get_list(pod, "spec", "volumes")
    }
    running_ids = {
        status["name"]: status.get("containerID", "")
        for status in get_list(pod, "status", "containerStatuses")
        if get_mapping(status, "state", "running")
    }
    for container in get_list(pod, "spec", "containers"):
        if not running_ids.get(container["name"]):
            continue
        container_id = running_ids[container["name"]].rpartition("/")[2]
        for mount in get_list(container, "volumeMounts"):
            if source := pvc_sources.get(mount["name"]):
                pvc = Ref("PersistentVolumeClaim", namespace_of(pod), source["claimName"])
                path = posixpath.normpath(posixpath.join("/", mount["mountPath"]))
                read_only = mount.get("readOnly") or source.get("readOnly") or _is_read_only(objects, pvc)
                yield Mount(pvc, ref_of(pod), container["name"], container_id, path, writable=not read_only)


def _is_read_only(objects: Objects, pvc: Ref) -> bool:
    """Whether a PVC, or its volume, is meant only to be read."""
    spec = get_mapping(objects.get(pvc), "spec")
    volume = get_mapping(objects.get(Ref("PersistentVolume", "", spec.get("volumeName", ""))), "spec")
    return (
        spec.get("accessModes") == ["ReadOnlyMany"]
        or "ro" in (volume.get("mountOptions") or ())
        or any(mapping_or_empty(source).get("readOnly") for source in volume.values())
    )


def read_mounts(node: Vantage, mounts: Sequence[Mount]) -> list[Mounted]:
    """Read the state of PVC mounts on one node, each in 5 seconds at most. Raises CannotObserve.

    A mount is omitted if its container has exited meanwhile, or if its path leads through a symbolic link.
    """
    script_arguments = (word for mount in mounts for word in (mount.container_id, mount.path))
    process = node.run(
        ("/bin/sh", "-c", _READ_MOUNTS_SCRIPT, "sh", *script_arguments),
        timeout=30.0 + _STATFS_SECONDS * len(mounts),
    )
    container_outputs = re.split(r"^container\n", process.stdout, flags=re.MULTILINE)[1:]
    if process.returncode or len(container_outputs) != len(mounts):
        raise CannotObserve(
            "the PVC mounts", node.name, process.stderr.strip() or "some mounts could not be read"
        )
    return [
        actual
        for mount, output in zip(mounts, container_outputs, strict=True)
        if (actual := parse_mountinfo(mount, output))
    ]


def parse_mountinfo(mount: Mount, answer: str) -> Mounted | None:
    """Find a mount in `answer`, which is a container's /proc/PID/mountinfo followed by a statfs result line."""
    *lines, last = answer.splitlines() or [""]
    # A later mount hides an earlier one at the same place.
    for fields in (line.split(" ") for line in reversed(lines)):
        _, _, _, root, point, options, *_, fs_options = map(_unescape, fields)
        if point.removesuffix("//deleted") == mount.path:
            all_options = frozenset(f"{options},{fs_options}".split(","))
            return Mounted(mount, root, all_options, last.removeprefix("statfs "))
    return None


def _unescape(field: str) -> str:
    return _ESCAPED.sub(lambda octal: chr(int(octal[1], 8)), field)


def check_mounts(mounted: Sequence[Mounted]) -> Iterator[Finding]:
    """Yield findings for PVC mounts that are missing, deleted, unresponsive or unexpectedly read-only."""
    for actual in mounted:
        mount = actual.mount
        where = f"{mount.path} in the container {mount.container} of {mount.pod}"
        save_first = f"Copy the container's data out of {mount.pod} first, then restart the pod."
        if _KUBELET_DIRECTORY.search(actual.root):
            message = (
                f"{where} is a plain node directory, not the volume; its files will be lost with the pod"
            )
            yield Finding.of(
                VOLUME_NOT_MOUNTED,
                mount.claim,
                message,
                f"the directory is {actual.root}",
                remediation=save_first,
            )
        elif actual.root.endswith("//deleted"):
            message = f"the folder behind {where} was deleted"
            yield Finding.of(VOLUME_FOLDER_DELETED, mount.claim, message)
        elif _DEAD_FILESYSTEM_ERRORS.search(actual.statfs):
            message = f"the file system at {where} does not work: {actual.statfs}"
            yield Finding.of(VOLUME_STALE, mount.claim, message)
        elif mount.writable and actual.options & _READ_ONLY_OPTIONS:
            yield Finding.of(VOLUME_READ_ONLY, mount.claim, f"{where} is read-only")
