"""A change must not delete a PVC, database or namespace."""

from __future__ import annotations

from collections.abc import Iterator

from clusterspec.repository.against import owners, pruning
from clusterspec.repository.against.owners import CLAIM_OF_VALUES, Held, Ownership
from clusterspec.repository.against.pruning import Deletion
from clusterspec.repository.decision import Decision, Unsure, Violation
from clusterspec.repository.repository import Repository
from clusterspec.repository.values import Object, get, walk

_STORES = frozenset(
    """
    /Namespace /PersistentVolumeClaim acid.zalan.do/postgresql ceph.rook.io/CephBlockPool ceph.rook.io/CephCluster
    ceph.rook.io/CephFilesystem ceph.rook.io/CephObjectStore k8s.mariadb.com/Database k8s.mariadb.com/MariaDB
    longhorn.io/Volume mongodbcommunity.mongodb.com/MongoDBCommunity objectbucket.io/ObjectBucketClaim
    postgresql.cnpg.io/Cluster cdi.kubevirt.io/DataVolume
    """.split()  # noqa: SIM905
)
"""Objects that hold data, as group/kind. Other databases are recognised by their volume requests."""
_ASKS_FOR_VOLUMES = frozenset(
    "dataVolumeClaimSpec dataVolumeTemplates datadirVolumeClaimTemplate persistentVolumeClaimSpec "  # noqa: SIM905
    "volumeClaimTemplate volumeClaimTemplates volumeSpec".split()
)
_LEAVE_THEIR_CLAIMS = frozenset({"monitoring.coreos.com"})
_MAKE_PLAIN_CLAIMS = frozenset({"app-template", "grafana"})
"""Charts whose PVCs are deleted with the release. Other charts may use a StatefulSet, which keeps PVCs."""
_KEEPERS = {
    "Application": "the annotation argocd.argoproj.io/sync-options: Prune=false,Delete=false",
    "ApplicationSet": "preserveResourcesOnDeletion: true in the ApplicationSet",
    "HelmRelease": "the annotation helm.sh/resource-policy: keep",
    "Kustomization": "the annotation kustomize.toolkit.fluxcd.io/prune: disabled",
}


def check(repo: Repository) -> Iterator[Violation | Unsure]:
    """Report objects with data that are pruned, deleted with their owner, or moved to another owner."""
    before, after = owners.compared(repo)
    kinds_with_data = {key[:3] for key, (held, *_) in before.held.items() if _holds_data(held.object)}
    for entries in before.held.values():
        for held in entries:
            one = held.object
            defined = (held.key.cluster, str(one.get("spec", "group")), str(one.get("spec", "names", "kind")))
            if not (
                _holds_data(one) or (one.kind == "CustomResourceDefinition" and defined in kinds_with_data)
            ):
                continue
            # A second owner that manages the object before and after the change keeps claiming it.
            if (before.owners(held.key) & after.owners(held.key)) - {held.owner}:
                continue
            if deletion := pruning.deletion(held, before, after):
                yield _said(held, deletion, after)


def _holds_data(one: Object) -> bool:
    if f"{one.group}/{one.kind}" in _STORES or one.kind == CLAIM_OF_VALUES:
        return True
    if one.kind == "PersistentVolume":
        return one.get("spec", "persistentVolumeReclaimPolicy") == "Delete"
    if one.kind == "StatefulSet":
        return one.get("spec", "persistentVolumeClaimRetentionPolicy", "whenDeleted") == "Delete"
    if (
        "." not in one.group
        or one.group in _LEAVE_THEIR_CLAIMS
        or one.group.endswith(("fluxcd.io", "argoproj.io", ".k8s.io"))
    ):
        return False
    return any(
        path[-1] in _ASKS_FOR_VOLUMES or (path[-1] in ("storage", "persistence") and get(value, "size"))
        for path, value in walk(one.get("spec"))
        if path
    )


def _said(held: Held, deletion: Deletion, after: Ownership) -> Violation | Unsure:
    dropped, owner = deletion.dropped, deletion.dropped.owner
    what = "it" if dropped is held else f"{dropped.key}, which takes it along"
    heir = deletion.heir or min(filter(None, after.owners(held.key) - {held.owner}), default=None)
    if deletion.heir:
        found = f"{owner} hands {what.partition(',')[0]} to {heir}, and may delete it before that one has it"
    elif heir:
        found = f"it moves to {heir}, but {owner} deletes {what}"
    else:
        found = f"{owner} deletes {what}"
    if held.key.kind in ("CustomResourceDefinition", "Namespace"):
        found += ", with all its objects"
    place, cause = dropped.object.at("metadata", "name"), f"{dropped.key.cluster} {dropped.key}"
    if held.key.kind == CLAIM_OF_VALUES and held.object.get("chart") not in _MAKE_PLAIN_CLAIMS:
        return Unsure(
            place,
            str(held.key),
            f"whether the chart {held.object.get('chart')} keeps its data: {found}",
            cause,
        )
    keeper = _KEEPERS.get(held.owner.kind if held.owner else "", "")
    wanted = f"{keeper} on it, applied by an earlier commit; or a waiver, if its data may be deleted"
    return Violation(place, str(held.key), found, wanted, cause=cause)


DECISION = Decision(slug="data-is-kept", check=check)
