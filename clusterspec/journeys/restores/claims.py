"""Creates the PVCs into which a restore test restores a backup, and checks for free space.

A volume is "dedicated" if it has its own file system. Other volumes are directories on a shared disk, of which a
reserve must stay free.
"""

import math
import re
from collections.abc import Mapping

from clusterspec.core.findings.ref import Ref
from clusterspec.core.jsonobjects import JsonObject, get_mapping
from clusterspec.core.kube.quantities import parse_quantity
from clusterspec.journeys.restores import rules
from clusterspec.journeys.restores.model import CannotDrill
from clusterspec.journeys.restores.site import RestoreNamespace, Shell
from clusterspec.probes.outcomes import CannotObserve

_GIB, _MIB, _KIB = 2**30, 2**20, 2**10
_STORAGE_CLASS_ADVICE = "set drills.storage_class in the inventory to a suitable StorageClass"
_STORAGE_API_PATH = "/apis/storage.k8s.io/v1"
_DEFAULT_CLASS_ANNOTATION = "storageclass.kubernetes.io/is-default-class"
_FOLDER_PARAMETERS = ("pathpattern", "subdir")
"""StorageClass parameters that set a volume's directory in local-path, nfs-subdir and the NFS and SMB drivers."""
_PER_VOLUME_PLACEHOLDER = re.compile(r"\.PVC\.name\b|\.PVName\b|pvc?\.metadata\.name\b", re.IGNORECASE)
_OVERHEAD = 1.25
"""Headroom for file system metadata and for the application's writes."""
RESERVE_PERCENT = 15
"""The percentage of a shared disk that must stay free. Below this level, the kubelet evicts pods."""
NEGLIGIBLE_PERCENT = 1
"""Percentage of the free space that a restore may use on a disk that is already below its reserve."""
_ARCHIVES_BY_DEFAULT = re.compile(r"nfs-subdir|nfs-client|fuseim\.pri/ifs")
"""Provisioner names of nfs-subdir-external-provisioner and its predecessor."""
_BLOCK_FILE_SYSTEMS = frozenset({"ext2", "ext3", "ext4", "xfs", "btrfs", "zfs", "f2fs"})


def choose_storage_class(site: RestoreNamespace, source_class_name: str) -> str:
    """Choose a dynamic StorageClass for a restore: the inventory's, the source PVC's, or the default, in this order.

    Raises:
        CannotDrill: no class qualifies, or a new PVC could receive existing data or leave data behind.

    """
    classes = {
        item["metadata"]["name"]: item
        for item in site.api.list("the StorageClasses", f"{_STORAGE_API_PATH}/storageclasses")
        if item.get("provisioner") != "kubernetes.io/no-provisioner"
    }
    configured_class = site.inventory.drills.storage_class
    if configured_class and configured_class not in classes:
        raise ValueError(
            f"drills.storage_class is {configured_class}, but that StorageClass does not exist or "
            "cannot provision volumes"
        )
    defaults = [
        name
        for name, item in classes.items()
        if get_mapping(item, "metadata", "annotations").get(_DEFAULT_CLASS_ANNOTATION) == "true"
    ]
    candidates = [
        name for name in (configured_class, source_class_name, *defaults) if name and name in classes
    ]
    if not candidates:
        raise CannotDrill(f"no StorageClass can provision a volume for the restore: {_STORAGE_CLASS_ADVICE}")
    _require_safe_class(site, candidates[0], classes[candidates[0]])
    return candidates[0]


def _require_safe_class(site: RestoreNamespace, name: str, storage_class: JsonObject) -> None:
    for key, pattern in get_mapping(storage_class, "parameters").items():
        if key.lower() in _FOLDER_PARAMETERS and not _PER_VOLUME_PLACEHOLDER.search(pattern):
            raise CannotDrill(
                f"the {key} parameter of StorageClass {name} may give two PVCs the same directory: "
                f"{_STORAGE_CLASS_ADVICE}"
            )
    if reason := _explain_file_retention(storage_class):
        raise CannotDrill(
            f"{reason}, the StorageClass {name} keeps the files of a deleted volume, "
            f"which would leave decrypted data behind: {_STORAGE_CLASS_ADVICE}"
        )
    for volume in site.api.list("the volumes", "/api/v1/persistentvolumes"):
        if volume["spec"].get("storageClassName") == name and not get_mapping(volume, "spec", "claimRef"):
            unbound = volume["metadata"]["name"]
            raise CannotDrill(
                f"the restore might use the unbound volume {unbound}, which may contain data: {_STORAGE_CLASS_ADVICE}"
            )


def _explain_file_retention(item: JsonObject) -> str:
    """Explain why a StorageClass keeps the files of deleted volumes, or return "".

    As a safeguard for cases not detected here, restore test pods also empty their volumes when they terminate.
    """
    parameters = {
        key.lower(): (key, str(value).lower()) for key, value in get_mapping(item, "parameters").items()
    }
    for parameter, deleting_values in (("ondelete", {"delete"}), ("archiveondelete", {"false", "f", "0"})):
        key, value = parameters.get(parameter, ("", ""))
        if value:
            return "" if value in deleting_values else f"because of its {key}"
    if _ARCHIVES_BY_DEFAULT.search(item.get("provisioner", "")):
        return "because of its provisioner's default"
    return ""


def compute_pvc_size(needed_bytes: float) -> int:
    """Return the PVC size in bytes for this amount of data."""
    return math.ceil(needed_bytes * _OVERHEAD / _GIB) * _GIB or _GIB


def create_pvc(
    site: RestoreNamespace, class_name: str, size_bytes: int, annotations: Mapping[str, str] | None = None
) -> str:
    """Create an empty PVC and return its name. Raises Found if the CSI driver reports insufficient capacity."""
    capacities = [
        parse_quantity(item.get("maximumVolumeSize") or item.get("capacity"))
        for item in site.api.list("the free storage", f"{_STORAGE_API_PATH}/csistoragecapacities")
        if item.get("storageClassName") == class_name
    ]
    if capacities and max(capacities) < size_bytes:
        raise _build_no_space_error(class_name, size_bytes, max(capacities))
    name = site.new_name("copy")
    spec: JsonObject = {
        "storageClassName": class_name,
        "accessModes": ["ReadWriteOnce"],
        "resources": {"requests": {"storage": str(size_bytes)}},
    }
    metadata = {"name": name, "annotations": dict(annotations or {})}
    site.create({"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": metadata, "spec": spec})
    return name


def measure_disk_space(shell: Shell, folder: str) -> tuple[int, int]:
    """Return the size and the free bytes of a folder's file system, as a kubelet counts them. Raises CannotObserve."""
    process = shell('df -Pk "$1"', folder)
    if not (match := re.search(r"\s(\d+)\s+\d+\s+(\d+)\s+\d+%", process.stdout)):
        raise CannotObserve("the free space", "the restore test's pod", str(process))
    return int(match[1]) * _KIB, int(match[2]) * _KIB


def is_dedicated(shell: Shell, folder: str, size_bytes: int) -> bool:
    """Whether the PVC mounted at this path has its own file system of about the requested size.

    The size alone is not enough, because many provisioners give every PVC a directory on one shared disk.
    """
    for line in reversed(shell("cat /proc/self/mountinfo").stdout.splitlines()):
        mount, _, source = (half.split() for half in line.partition(" - "))
        if mount[4:5] == [folder]:
            is_whole_file_system = mount[3] == "/" and source[0] in _BLOCK_FILE_SYSTEMS
            if not is_whole_file_system:
                return False
            total_bytes, _ = measure_disk_space(shell, folder)
            return 0.8 * size_bytes <= total_bytes <= 1.05 * size_bytes
    return False


def require_free_space(
    shell: Shell, folder: str, class_name: str, needed_bytes: int, *, dedicated: bool = False, note: str = ""
) -> None:
    """Raise Found unless the data fits on the volume at this path without using a shared disk's reserve."""
    total_bytes, free = measure_disk_space(shell, folder)
    reserve = total_bytes * RESERVE_PERCENT / 100
    spare = free - reserve if free >= reserve else free * NEGLIGIBLE_PERCENT / 100
    usable = free if dedicated else spare
    if needed_bytes > usable:
        raise _build_no_space_error(class_name, needed_bytes, usable, note)


def _build_no_space_error(
    class_name: str, needed_bytes: float, usable_bytes: float, note: str = ""
) -> Exception:
    message = f"the restore needs {needed_bytes / _MIB:,.0f} MiB, but only {usable_bytes / _MIB:,.0f} MiB is available"
    return rules.build_failure(Ref("StorageClass", "", class_name), rules.NO_ROOM_FOR_RESTORE, message + note)
