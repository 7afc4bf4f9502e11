"""Predict which objects Flux, Argo CD and Helm delete when a change is applied.

An object is deleted either because its owner prunes it, or because the owner is deleted and the deletion cascades.
"""

from dataclasses import dataclass

from clusterspec.bootstrap.repository.against.owners import ObjectKey, OwnedObject, Ownership
from clusterspec.bootstrap.repository.reading import argo, flux
from clusterspec.bootstrap.repository.values import RenderedObject, get
from clusterspec.core.kube.flux import find_exemption

_FINALIZER = "resources-finalizer.argocd.argoproj.io"
_MAX_OWNER_DEPTH = 20
"""Maximum length of an owner chain, which may be cyclic."""


@dataclass(frozen=True, slots=True)
class Deletion:
    """The cause of a deletion.

    `dropped` is the pruned object: the deleted object itself, or one of its direct or indirect owners. `heir` is the
    pruned object's new owner, if it moved.
    """

    dropped: OwnedObject
    heir: ObjectKey | None


def predict_deletion(
    held: OwnedObject, before: Ownership, after: Ownership, depth: int = 0
) -> Deletion | None:
    """Return why the change deletes the object ``held``, or None if it is kept.

    The annotations and labels from before the change apply, because those are the ones in the cluster.
    """
    owner = before.first(held.owner)
    if owner is None or depth > _MAX_OWNER_DEPTH:
        return None
    owner_deletion = predict_deletion(owner, before, after, depth + 1)
    if owner_deletion is not None and _is_deleted_with_owner(owner, held, before):  # a cascade
        return owner_deletion
    current_owner = after.first(owner.key)
    if current_owner is None or owner.key in after.partial:  # the owner is gone, or was not fully read
        return None
    owners = after.owners(held.key)
    # The owner remains: it prunes an object that it no longer applies, or whose Helm release is reinstalled.
    if (owner.key in owners and not _is_reinstalled(held, after)) or not _prunes(current_owner.object, held):
        return None
    return Deletion(held, min(filter(None, owners - {owner.key}), default=None))


def _is_reinstalled(previous: OwnedObject, after: Ownership) -> bool:
    """Return whether Flux reinstalls the object's release, because its name or target or storage namespace changed."""

    def identity(owned: OwnedObject) -> tuple[object, ...]:
        if (release := owned.release) is None or release.object.kind != "HelmRelease":
            return ()
        storage = release.object.get("spec", "storageNamespace") or release.object.namespace
        return release.release_name, release.namespace, storage

    return all(
        identity(current) != identity(previous)
        for current in after.held[previous.key]
        if current.owner == previous.owner
    )


def _prunes(owner: RenderedObject, owned: OwnedObject) -> bool:
    """Return whether an owner deletes an object that was removed from the owner's manifests."""
    if flux.is_kustomization(owner):
        # The root Kustomization that `flux bootstrap` creates has pruning enabled.
        return owner.get("spec", "prune", default=True) is True and not find_exemption(
            owned.object.body, "prune"
        )
    if owner.kind == "ApplicationSet":
        return owner.get("spec", "syncPolicy", "applicationsSync") not in ("create-only", "create-update")
    if argo.is_application(owner):
        automated = owner.get("spec", "syncPolicy", "automated", default={})
        is_automatic = automated.get("prune") is True and automated.get("enabled") is not False
        return is_automatic and argo_options(owner, owned.object).get("Prune") not in ("false", "confirm")
    return not _helm_keeps(owned.object)


def _is_deleted_with_owner(owner: OwnedObject, owned: OwnedObject, before: Ownership) -> bool:
    obj = owner.object
    if obj.kind == "ApplicationSet":
        return True
    if argo.is_application(obj):
        option = argo_options(obj, owned.object).get("Delete")
        is_kept = option in ("false", "confirm") or _helm_keeps(owned.object)
        return (
            _has_finalizer(owner, before) and not is_kept and owned.object.kind != "CustomResourceDefinition"
        )
    if obj.get("spec", "suspend") is True:
        return False
    if flux.is_kustomization(obj):
        policy = obj.get("spec", "deletionPolicy", default="MirrorPrune")
        deletes = obj.get("spec", "prune") is True if policy == "MirrorPrune" else policy != "Orphan"
        return deletes and not find_exemption(owned.object.body, "prune")
    return not _helm_keeps(owned.object)


def _has_finalizer(application: OwnedObject, before: Ownership) -> bool:
    """Whether deleting an Application cascades. By default, an ApplicationSet adds the finalizer."""
    if _FINALIZER in str(application.object.get("metadata", "finalizers")):
        return True
    parent = before.first(application.owner)
    if parent is None or parent.object.kind != "ApplicationSet":
        return False
    return parent.object.get("spec", "syncPolicy", "preserveResourcesOnDeletion") is not True


def _helm_keeps(obj: RenderedObject) -> bool:
    """Whether Helm keeps an object on uninstall: by resource policy, as a hook, or as part of ``crds/``."""
    annotations = obj.get("metadata", "annotations", default={})
    is_kept = annotations.get("helm.sh/resource-policy") == "keep" or "helm.sh/hook" in annotations
    is_in_crds_folder = "/crds/" in f"/{obj.file}" and "/templates/" not in f"/{obj.file}"
    return is_kept or (bool(obj.template) and is_in_crds_folder)


def argo_options(application: RenderedObject, obj: RenderedObject) -> dict[str, str]:
    """Return an object's Argo CD sync options, which override the options of its Application."""
    object_options = str(
        obj.get("metadata", "annotations", "argocd.argoproj.io/sync-options", default="")
    ).split(",")
    options = (*get(application.body, "spec", "syncPolicy", "syncOptions", default=[]), *object_options)
    return {name: value for name, _, value in (str(option).strip().partition("=") for option in options)}
