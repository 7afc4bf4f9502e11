"""The claims that hold copies, and whether there is room for them."""

from __future__ import annotations

import math
import re
from collections.abc import Mapping

from clusterspec.drills import rules
from clusterspec.drills.model import CannotDrill
from clusterspec.drills.site import Shell, Site
from clusterspec.findings.ref import Ref
from clusterspec.jsonobjects import JsonObject, part
from clusterspec.kube.quantities import quantity
from clusterspec.probes.outcomes import CannotObserve

_GIB, _MIB, _KIB = 2**30, 2**20, 2**10
_OTHER_CLASS = "name a class as drills.storage_class in the inventory"
_STORAGE = "/apis/storage.k8s.io/v1"
_DEFAULT = "storageclass.kubernetes.io/is-default-class"
_FOLDER_PARAMETERS = ("pathpattern", "subdir")
"""By these, local-path, nfs-subdir and the drivers for NFS and SMB name the folder of a volume."""
_OWN_FOLDER = re.compile(r"\.PVC\.name\b|\.PVName\b|pvc?\.metadata\.name\b", re.IGNORECASE)
_OVERHEAD = 1.25
"""For the file system, and for what the application writes."""
RESERVE_PERCENT = 15
"""A kubelet evicts pods when less of its disk is free."""
NEGLIGIBLE_PERCENT = 1
"""So much of the free space may be taken of a disk that lacks its reserve."""
_ARCHIVES_BY_DEFAULT = re.compile(r"nfs-subdir|nfs-client|fuseim\.pri/ifs")
"""The names of nfs-subdir-external-provisioner, and of its forerunner."""
_OF_A_DEVICE = frozenset({"ext2", "ext3", "ext4", "xfs", "btrfs", "zfs", "f2fs"})


def storage_class(site: Site, of_source: str) -> str:
    """Return the class for a copy: the inventory's, else that of the source if it provisions, else the default.

    Raises:
        CannotDrill: there is none, or a claim of it might get a volume or a folder that has data, or leave one.

    """
    classes = {
        item["metadata"]["name"]: item
        for item in site.api.list("the StorageClasses", f"{_STORAGE}/storageclasses")
        if item.get("provisioner") != "kubernetes.io/no-provisioner"
    }
    stated = site.inventory.drills.storage_class
    if stated and stated not in classes:
        raise ValueError(f"drills.storage_class is {stated}, and no such StorageClass provisions volumes")
    defaults = [
        name
        for name, item in classes.items()
        if part(item, "metadata", "annotations").get(_DEFAULT) == "true"
    ]
    name = next((name for name in (stated, of_source, *defaults) if name and name in classes), None)
    if name is None:
        raise CannotDrill(f"no StorageClass is known to provision a volume for the copy: {_OTHER_CLASS}")
    for key, pattern in part(classes[name], "parameters").items():
        if key.lower() in _FOLDER_PARAMETERS and not _OWN_FOLDER.search(pattern):
            raise CannotDrill(
                f"by its {key}, the StorageClass {name} may give two claims one folder: {_OTHER_CLASS}"
            )
    if how := _keeps_files(classes[name]):
        raise CannotDrill(
            f"{how}, the StorageClass {name} keeps the files of a deleted volume, "
            f"and so a decrypted copy: {_OTHER_CLASS}"
        )
    for volume in site.api.list("the volumes", "/api/v1/persistentvolumes"):
        if volume["spec"].get("storageClassName") == name and not part(volume, "spec", "claimRef"):
            unbound = volume["metadata"]["name"]
            raise CannotDrill(
                f"the copy might get the unbound volume {unbound}, which may have data: {_OTHER_CLASS}"
            )
    return name


def _keeps_files(item: JsonObject) -> str:
    """Return by what a class says so; "" if it does not. For those that keep them silently there is the watch."""
    stated = {key.lower(): (key, str(value).lower()) for key, value in part(item, "parameters").items()}
    for parameter, deletes in (("ondelete", {"delete"}), ("archiveondelete", {"false", "f", "0"})):
        key, value = stated.get(parameter, ("", ""))
        if value:
            return "" if value in deletes else f"by its {key}"
    return "by its provisioner's default" if _ARCHIVES_BY_DEFAULT.search(item.get("provisioner", "")) else ""


def size_for(needed_bytes: float) -> int:
    """Return the size in bytes of a claim for so much data."""
    return math.ceil(needed_bytes * _OVERHEAD / _GIB) * _GIB or _GIB


def create(site: Site, class_name: str, size_bytes: int, annotations: Mapping[str, str] | None = None) -> str:
    """Create an empty claim, and return its name. Raises Found if the driver says that it has no room."""
    capacities = [
        quantity(item.get("maximumVolumeSize") or item.get("capacity"))
        for item in site.api.list("the free storage", f"{_STORAGE}/csistoragecapacities")
        if item.get("storageClassName") == class_name
    ]
    if capacities and max(capacities) < size_bytes:
        raise _no_room(class_name, size_bytes, max(capacities))
    name = site.new_name("copy")
    spec: JsonObject = {
        "storageClassName": class_name,
        "accessModes": ["ReadWriteOnce"],
        "resources": {"requests": {"storage": str(size_bytes)}},
    }
    metadata = {"name": name, "annotations": dict(annotations or {})}
    site.create({"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": metadata, "spec": spec})
    return name


def space(shell: Shell, folder: str) -> tuple[int, int]:
    """Return the size and the free bytes of a folder's file system, as a kubelet counts them. Raises CannotObserve."""
    done = shell('df -Pk "$1"', folder)
    if not (found := re.search(r"\s(\d+)\s+\d+\s+(\d+)\s+\d+%", done.stdout)):
        raise CannotObserve("the free space", "the drill's pod", str(done))
    return int(found[1]) * _KIB, int(found[2]) * _KIB


def is_dedicated(shell: Shell, folder: str, size_bytes: int) -> bool:
    """Whether the claim of this size that is mounted here is a whole file system, which was made for it.

    The size alone says nothing: many provisioners give any claim a folder of one disk.
    """
    for line in reversed(shell("cat /proc/self/mountinfo").stdout.splitlines()):
        mount, _, source = (half.split() for half in line.partition(" - "))
        if mount[4:5] == [folder]:
            is_whole = mount[3] == "/" and source[0] in _OF_A_DEVICE
            return is_whole and 0.8 * size_bytes <= space(shell, folder)[0] <= 1.05 * size_bytes
    return False


def require_room(
    shell: Shell, folder: str, class_name: str, needed_bytes: int, *, dedicated: bool = False, note: str = ""
) -> None:
    """Raise Found unless the data fits into the volume that has this folder, beside the reserve of a shared disk."""
    whole, free = space(shell, folder)
    reserve = whole * RESERVE_PERCENT / 100
    spare = free - reserve if free >= reserve else free * NEGLIGIBLE_PERCENT / 100
    usable = free if dedicated else spare
    if needed_bytes > usable:
        raise _no_room(class_name, needed_bytes, usable, note)


def require_room_beside(
    shell: Shell, folder: str, class_name: str, size_bytes: int, needed_bytes: int
) -> None:
    """The same for a further volume, unless this one for so many bytes is dedicated."""
    if not is_dedicated(shell, folder, size_for(size_bytes)):
        require_room(shell, folder, class_name, needed_bytes)


def _no_room(class_name: str, needed_bytes: float, usable_bytes: float, note: str = "") -> Exception:
    message = (
        f"the copy needs {needed_bytes / _MIB:,.0f} MiB, and {usable_bytes / _MIB:,.0f} MiB can be spared"
    )
    return rules.failed(Ref("StorageClass", "", class_name), rules.NO_ROOM_FOR_RESTORE, message + note)
