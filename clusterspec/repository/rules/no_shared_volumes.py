"""No PVC requests ReadWriteMany from a StorageClass that does not support it."""

from __future__ import annotations

import re
from collections.abc import Iterator

from clusterspec.repository.decision import Decision, Violation
from clusterspec.repository.repository import Repository
from clusterspec.repository.rules import _claims
from clusterspec.repository.rules._claims import Claim

SHARING = re.compile(r"nfs|smb|cifs|cephfs|\.file\.|glusterfs", re.IGNORECASE)
"""Provisioners and drivers whose volumes may be shared."""
SATISFIES = "ReadWriteOnce, or a StorageClass that supports sharing, such as NFS"


def check(repo: Repository) -> Iterator[Violation]:
    """Report ReadWriteMany PVCs whose StorageClass does not support that access mode."""
    for claim in _claims.claims(repo):
        wanted = [each for each in claim.modes if each in {"ReadWriteMany", "RWX"}]
        if wanted and not _can_share(repo, claim):
            said = f"the class {claim.class_name}" if claim.class_name else "the default class"
            what = f"the claim {claim.name} asks for {wanted[0]} of {said}"
            yield Violation(claim.modes_place, claim.owner, what, SATISFIES)


def _can_share(repo: Repository, claim: Claim) -> bool:
    """Whether a PVC binds to a static PersistentVolume, or uses a shared filesystem StorageClass."""
    volumes = [each for each in repo.written if each.kind == "PersistentVolume"]
    for volume in volumes:
        bound = volume.get("spec", "claimRef", "name") == claim.name or volume.name == claim.volume
        same = claim.class_name and volume.get("spec", "storageClassName") == claim.class_name
        if bound or same:
            return True
    for one in repo.written:
        if one.kind == "StorageClass" and one.name == claim.class_name:
            return bool(SHARING.search(str(one.get("provisioner"))))
    return bool(claim.class_name and SHARING.search(claim.class_name))


DECISION = Decision(
    slug="no-shared-volumes",
    optional=True,
    signs=r"ReadWriteMany|RWX",
    incident="rwx-not-available",
    applies=lambda repo: "" if next(_claims.claims(repo), None) else "this repository has no PVCs",
    check=check,
)
