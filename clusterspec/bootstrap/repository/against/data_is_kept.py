"""A change must not delete a PVC, database or namespace.

This rule of ``clusterspec decisions --against`` compares two commits.
"""

from collections.abc import Iterator

from clusterspec.bootstrap.repository.against import owners, pruning
from clusterspec.bootstrap.repository.against.owners import INFERRED_PVC_KIND, OwnedObject, Ownership
from clusterspec.bootstrap.repository.against.pruning import Deletion
from clusterspec.bootstrap.repository.decision import Decision, Undetermined, Violation
from clusterspec.bootstrap.repository.repository import Repository
from clusterspec.bootstrap.repository.values import RenderedObject, get
from clusterspec.core.jsonobjects import walk_values

_DATA_KINDS = frozenset(
    """
    /Namespace /PersistentVolumeClaim acid.zalan.do/postgresql ceph.rook.io/CephBlockPool ceph.rook.io/CephCluster
    ceph.rook.io/CephFilesystem ceph.rook.io/CephObjectStore k8s.mariadb.com/Database k8s.mariadb.com/MariaDB
    longhorn.io/Volume mongodbcommunity.mongodb.com/MongoDBCommunity objectbucket.io/ObjectBucketClaim
    postgresql.cnpg.io/Cluster cdi.kubevirt.io/DataVolume
    """.split()  # noqa: SIM905
)
"""Objects that hold data, as group/kind. Other databases are recognised by their volume requests."""
_VOLUME_REQUEST_FIELDS = frozenset(
    "dataVolumeClaimSpec dataVolumeTemplates datadirVolumeClaimTemplate persistentVolumeClaimSpec "  # noqa: SIM905
    "volumeClaimTemplate volumeClaimTemplates volumeSpec".split()
)
_GROUPS_KEEPING_PVCS = frozenset({"monitoring.coreos.com"})
_CHARTS_DELETING_PVCS = frozenset({"app-template", "grafana"})
"""Charts whose PVCs are deleted with the release. Other charts may use a StatefulSet, which keeps PVCs."""
_PROTECTION_BY_OWNER_KIND = {
    "Application": "the annotation argocd.argoproj.io/sync-options: Prune=false,Delete=false",
    "ApplicationSet": "preserveResourcesOnDeletion: true in the ApplicationSet",
    "HelmRelease": "the annotation helm.sh/resource-policy: keep",
    "Kustomization": "the annotation kustomize.toolkit.fluxcd.io/prune: disabled",
}


def check(repo: Repository) -> Iterator[Violation | Undetermined]:
    """Report objects with data that are pruned, deleted with their owner, or moved to another owner."""
    before, after = owners.index_before_and_after(repo)
    kinds_with_data = {key[:3] for key, (owned, *_) in before.held.items() if _holds_data(owned.object)}
    for entries in before.held.values():
        for owned in entries:
            if not (_holds_data(owned.object) or _defines_one_of(owned, kinds_with_data)):
                continue
            # Skip an object that a second owner applies both before and after the change.
            if (before.owners(owned.key) & after.owners(owned.key)) - {owned.owner}:
                continue
            if deletion := pruning.predict_deletion(owned, before, after):
                yield _build_finding(owned, deletion, after)


def _defines_one_of(owned: OwnedObject, kinds: set[tuple[str, str, str]]) -> bool:
    """Whether an object is the CRD of one of these kinds, each given as (cluster, group, kind)."""
    crd = owned.object
    defined = owned.key.cluster, str(crd.get("spec", "group")), str(crd.get("spec", "names", "kind"))
    return crd.kind == "CustomResourceDefinition" and defined in kinds


def _holds_data(obj: RenderedObject) -> bool:
    if f"{obj.group}/{obj.kind}" in _DATA_KINDS or obj.kind == INFERRED_PVC_KIND:
        return True
    if obj.kind == "PersistentVolume":
        return obj.get("spec", "persistentVolumeReclaimPolicy") == "Delete"
    if obj.kind == "StatefulSet":
        return obj.get("spec", "persistentVolumeClaimRetentionPolicy", "whenDeleted") == "Delete"
    if (
        "." not in obj.group
        or obj.group in _GROUPS_KEEPING_PVCS
        or obj.group.endswith(("fluxcd.io", "argoproj.io", ".k8s.io"))
    ):
        return False
    return any(
        path[-1] in _VOLUME_REQUEST_FIELDS or (path[-1] in ("storage", "persistence") and get(value, "size"))
        for path, value in walk_values(obj.get("spec"))
        if path
    )


def _build_finding(owned: OwnedObject, deletion: Deletion, after: Ownership) -> Violation | Undetermined:
    pruned, owner = deletion.dropped, deletion.dropped.owner
    deleted_text = "it" if pruned is owned else f"{pruned.key}, and this object with it"
    new_owner = deletion.heir or min(filter(None, after.owners(owned.key) - {owned.owner}), default=None)
    if deletion.heir:
        message = (
            f"{owner} hands {deleted_text.partition(',')[0]} over to {new_owner}, and may delete it "
            "before the new owner adopts it"
        )
    elif new_owner:
        message = f"it moves to {new_owner}, but {owner} deletes {deleted_text}"
    else:
        message = f"{owner} deletes {deleted_text}"
    if owned.key.kind in ("CustomResourceDefinition", "Namespace"):
        message += ", with all its objects"
    place, cause = pruned.object.at("metadata", "name"), f"{pruned.key.cluster} {pruned.key}"
    chart = owned.object.get("chart")
    if owned.key.kind == INFERRED_PVC_KIND and chart not in _CHARTS_DELETING_PVCS:
        why = f"cannot determine whether the chart {chart} keeps its data: {message}"
        return Undetermined(place, str(owned.key), why, cause)
    protection = _PROTECTION_BY_OWNER_KIND.get(owned.owner.kind if owned.owner else "", "")
    remedy = f"{protection} on it, applied by an earlier commit; or a waiver, if its data may be deleted"
    return Violation(place, str(owned.key), message, remedy, cause=cause)


DECISION = Decision(slug="data-is-kept", check=check)
