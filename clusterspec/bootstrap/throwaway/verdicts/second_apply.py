"""Find the objects that the GitOps controller changes when it applies the same commit again."""

from dataclasses import replace

from clusterspec.bootstrap.throwaway.verdicts import states
from clusterspec.core.jsonobjects import get_list
from clusterspec.probes.cluster import objects
from clusterspec.probes.cluster.kubeapi import Api
from clusterspec.probes.cluster.objects import Object

_HELM_LABEL = "helm.toolkit.fluxcd.io/name"
_OWNER_LABELS = frozenset({"kustomize.toolkit.fluxcd.io/name", _HELM_LABEL, "argocd.argoproj.io/tracking-id"})
_COPIED_KINDS = frozenset({"pods", "replicasets.apps", "controllerrevisions.apps"})
"""Kinds that inherit the labels or annotations of an applied object."""


def snapshot_applied_objects(api: Api) -> dict[str, Object]:
    """Return the objects that Flux or Argo CD applies, except hooks, which run at every sync. Raises CannotObserve.

    An object with a generation is compared by it, because operators also write annotations and labels.
    """
    applications = [state.item for state in states.observe(api).states if state.ref.kind == "Application"]
    results = [
        result
        for application in applications
        for result in get_list(application, "status", "operationState", "syncResult", "resources")
    ]
    # Unlike the result of a sync, this list does not include a namespace only while CreateNamespace creates it.
    resources = (
        entry for application in applications for entry in get_list(application, "status", "resources")
    )
    synced = {(entry.get("namespace", ""), entry["name"]) for entry in resources if not entry.get("hook")}
    hooks = {(result.get("namespace", ""), result["name"]) for result in results if result.get("hookType")}
    return {
        key: replace(item, content=_describe_content(item))
        for key, item in objects.snapshot_objects(api).items()
        if item.kind not in _COPIED_KINDS
        and (item.namespace, item.name) not in hooks
        # Helm does not apply an unchanged release again, so its Jobs only ever expire.
        and not (item.kind == "jobs.batch" and _HELM_LABEL in item.labels)
        and (_OWNER_LABELS.intersection(item.labels) or (item.namespace, item.name) in synced)
    }


def _describe_content(item: Object) -> str:
    if item.kind == "applications.argoproj.io":
        return ""  # its generation also counts the changes of its status
    return str(item.generation or item.content)
