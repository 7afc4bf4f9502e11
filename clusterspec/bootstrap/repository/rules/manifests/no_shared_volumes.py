"""Repository rule: no PVC requests ReadWriteMany from a StorageClass that does not support it."""

import re
from collections.abc import Iterator

from clusterspec.bootstrap.repository.analysis import claims
from clusterspec.bootstrap.repository.analysis.claims import Pvc
from clusterspec.bootstrap.repository.decision import Decision, Violation
from clusterspec.bootstrap.repository.repository import Repository

SHARING = re.compile(r"nfs|smb|cifs|cephfs|\.file\.|glusterfs", re.IGNORECASE)
"""Provisioners and drivers whose volumes may be shared."""
SATISFIES = "ReadWriteOnce, or a StorageClass that supports sharing, such as NFS"


def check(repo: Repository) -> Iterator[Violation]:
    """Report ReadWriteMany PVCs whose StorageClass does not support that access mode."""
    for pvc in claims.list_pvcs(repo):
        shared_modes = [mode for mode in pvc.modes if mode in {"ReadWriteMany", "RWX"}]
        if shared_modes and not _can_share(repo, pvc):
            class_description = f"the class {pvc.class_name}" if pvc.class_name else "the default class"
            message = f"PVC {pvc.name} requests {shared_modes[0]} from {class_description}"
            yield Violation(pvc.modes_place, pvc.owner, message, SATISFIES)


def _can_share(repo: Repository, pvc: Pvc) -> bool:
    """Whether a PVC binds to a static PersistentVolume, or uses a shared filesystem StorageClass."""
    volumes = [manifest for manifest in repo.written if manifest.kind == "PersistentVolume"]
    for volume in volumes:
        bound = volume.get("spec", "claimRef", "name") == pvc.name or volume.name == pvc.volume
        has_same_class = pvc.class_name and volume.get("spec", "storageClassName") == pvc.class_name
        if bound or has_same_class:
            return True
    for obj in repo.written:
        if obj.kind == "StorageClass" and obj.name == pvc.class_name:
            return bool(SHARING.search(str(obj.get("provisioner"))))
    return bool(pvc.class_name and SHARING.search(pvc.class_name))


DECISION = Decision(
    slug="no-shared-volumes",
    optional=True,
    signs=r"ReadWriteMany|RWX",
    incident="rwx-not-available",
    applies=lambda repo: "" if next(claims.list_pvcs(repo), None) else "this repository has no PVCs",
    check=check,
)
