"""Relates Argo CD's Applications to their ApplicationSets."""

from clusterspec.core.findings.ref import Ref
from clusterspec.core.jsonobjects import JsonObject, filter_mappings
from clusterspec.core.kube import argocd


def is_generated_by(ref: Ref, application: JsonObject) -> bool:
    """Whether an ApplicationSet generated an Application."""
    owners = filter_mappings(application["metadata"].get("ownerReferences"))
    return application["metadata"].get("namespace") == ref.namespace and any(
        (owner.get("kind"), owner.get("name")) == (argocd.APPLICATION_SET_KIND, ref.name) for owner in owners
    )
