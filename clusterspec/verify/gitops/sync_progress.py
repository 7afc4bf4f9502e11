"""Summarizes Flux or Argo CD sync progress as a count, because a commit reconciles many unrelated objects."""

from collections.abc import Collection, Sequence

from clusterspec.core import text
from clusterspec.core.kube import argocd
from clusterspec.verify.gitops.consumers import Delivery

_CONTROLLERS = (
    ("Flux", {"Kustomization"}, "Kustomization", "applied"),
    ("Argo CD", argocd.APPLICATION_KINDS, "Application", "synced"),
)


def describe_syncs(deliveries: Sequence[Delivery], pending: Collection[str]) -> str:
    """Return "waiting for Flux: 12 of 38 Kustomizations applied", or "" if the wait is for something else."""
    for controller, kinds, noun, verb in _CONTROLLERS:
        # An object with several sources has one delivery for each.
        objects = {delivery.object for delivery in deliveries if delivery.object.kind in kinds}
        unfinished = objects & {
            delivery.object for delivery in deliveries if delivery.stage not in {"applied", "checking"}
        }
        if any(ref in pending for ref in unfinished):
            total = text.pluralize(len(objects), noun)
            return f"waiting for {controller}: {len(objects) - len(unfinished):,} of {total} {verb}"
    return ""
