"""Determine whether a PVC can cause a Multi-Attach error during a rolling update.

The error requires a cluster with several nodes and a disk that is attached to one node at a time. Shared
filesystems and node-local volumes are never attached in this way.
"""

import re
from collections.abc import Iterator
from dataclasses import dataclass

from clusterspec.bootstrap.repository.analysis import known_charts, mentions
from clusterspec.bootstrap.repository.analysis.claims import Pvc
from clusterspec.bootstrap.repository.repository import Repository
from clusterspec.bootstrap.repository.values import get
from clusterspec.core.jsonobjects import walk_values

_NEVER_ATTACHED = re.compile(
    r"local|host-?path|nfs|smb|cifs|cephfs|filesystem|lvm|rawfile|no-provisioner|zfs\.csi\.openebs",
    re.IGNORECASE,
)
"""Matches shared filesystems, and node-local disks, whose second pod is scheduled to the same node."""
_ATTACHING_DRIVER = re.compile(r"longhorn|ceph|csi|piraeus|linstor")
_LOCAL_STORAGE_HINT = re.compile(r"\b(?:k3s|k3d|microk8s|minikube|local-path)\b", re.IGNORECASE)
_ONE_NODE = re.compile(r"\b(?:single|one|1)[- ]node\b", re.IGNORECASE)
_MIN_PLATFORM_RELEASES = 3
_DEFAULT_CLASS_KEYS = ("default", "defaultClass", "isDefault", "isDefaultClass")
_DEFAULT_ANNOTATION = "storageclass.kubernetes.io/is-default-class"


@dataclass(frozen=True, slots=True)
class _StorageClass:
    """A StorageClass. ``driver`` is its provisioner, or the chart and values path that create it."""

    name: str
    driver: str
    is_default: bool


def is_never_attached(repo: Repository, claim: Pvc) -> bool:
    """Whether the repository shows that a PVC's volume cannot block a second pod from starting."""
    if repo.once("one node", lambda: bool(_ONE_NODE.search(repo.files.begin("README.md")))):
        return True
    for volume in repo.kinds("PersistentVolume"):
        is_of_class = bool(claim.class_name) and volume.get("spec", "storageClassName") == claim.class_name
        is_reserved = volume.get("spec", "claimRef", "name") == claim.name
        if volume.name == claim.volume or is_reserved or (is_of_class and not claim.volume):
            is_folder = any(volume.get("spec", source) for source in ("hostPath", "local", "nfs"))
            return is_folder or bool(_NEVER_ATTACHED.search(str(volume.get("spec", "csi", "driver"))))
    classes = repo.once("storage classes", lambda: tuple(_find_storage_classes(repo)))
    drivers = [
        storage_class.driver
        for storage_class in classes
        if (storage_class.name == claim.class_name if claim.class_name else storage_class.is_default)
    ]
    if drivers or claim.class_name:
        return all(map(_NEVER_ATTACHED.search, drivers or [claim.class_name or ""]))
    return repo.once("only folders", lambda: _has_only_unattached_storage(repo, classes))


def _has_only_unattached_storage(repo: Repository, classes: tuple[_StorageClass, ...]) -> bool:
    """Whether none of the storage that the repository installs or mentions uses attached disks.

    If so, the unknown default StorageClass does not use them either.
    """
    charts = (*map(known_charts.name_of, repo.releases), *known_charts.list_preinstalled_charts(repo))
    drivers = [storage_class.driver for storage_class in classes]
    drivers += (chart for chart in charts if _ATTACHING_DRIVER.search(chart) or "provisioner" in chart)
    if drivers:
        return all(map(_NEVER_ATTACHED.search, drivers))
    # A platform that is installed with charts but has no storage chart uses the distribution's local storage.
    return len(repo.releases) >= _MIN_PLATFORM_RELEASES or any(
        mentions.find_matching_files(repo, _LOCAL_STORAGE_HINT)
    )


def _find_storage_classes(repo: Repository) -> Iterator[_StorageClass]:
    for obj in (*repo.objects, *repo.charted):
        if obj.kind == "StorageClass":
            is_default = str(obj.get("metadata", "annotations", _DEFAULT_ANNOTATION)).lower() == "true"
            yield _StorageClass(obj.name, str(obj.get("provisioner")), is_default)
    for release in repo.releases:
        chart = known_charts.name_of(release)
        if chart == "longhorn":
            is_default = get(release.values, "persistence", "defaultClass") is not False
            yield _StorageClass("longhorn", chart, is_default)
        for path, value in walk_values(release.values):
            is_class = any(str(step).lower() in known_charts.STORAGE_CLASS_KEYS for step in path[-2:])
            if is_class and isinstance(value, dict) and ("name" in value or "defaultClass" in value):
                driver = f"{chart} {path} {get(release.values, 'driver', 'config', 'driver', default='')}"
                is_default = any(value.get(key) is True for key in _DEFAULT_CLASS_KEYS)
                yield _StorageClass(str(value.get("name")), f"{driver} {value.get('name')}", is_default)
