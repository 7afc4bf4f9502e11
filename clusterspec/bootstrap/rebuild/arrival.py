"""Checks that a rebuilt cluster is new and has all the GitOps resources of the old cluster.

These checks apply when `clusterspec rebuild` uses the user's own destroy command. They compare the cluster with the
confirmed plan. Its "delivered" entry lists the Flux and Argo CD resources that were ready before the destroy.
"""

from collections.abc import Iterable

from clusterspec.bootstrap.rebuild import live
from clusterspec.bootstrap.rebuild.agreement import RebuildPlan
from clusterspec.bootstrap.rebuild.cluster_guard import predates_destroy
from clusterspec.bootstrap.rebuild.site import RebuildContext
from clusterspec.core.jsonobjects import JsonObject, mapping_or_empty
from clusterspec.core.kube import argocd, flux
from clusterspec.core.kube.objects import ref_of
from clusterspec.probes.cluster.api_discovery import discover_listable_kinds
from clusterspec.probes.kubernetes import Api
from clusterspec.probes.waiting import NeverHappened, Progress, Timeouts, eventually
from clusterspec.target.inventory.problem import Refusal, UserError
from clusterspec.target.rebuild_journal import Journal

_GITOPS_KINDS = {
    (f"kustomize.{flux.FLUX_GROUP}", "Kustomization"),
    (f"helm.{flux.FLUX_GROUP}", "HelmRelease"),
    (argocd.GROUP, "Application"),
}
_POLL_SECONDS = 2.0


def list_ready_resources(items: Iterable[JsonObject]) -> list[str]:
    """List the Kustomizations, HelmReleases and Applications that have reconciled successfully."""
    return sorted(str(ref_of(item)) for item in items if _is_ready(item))


def _is_ready(item: JsonObject) -> bool:
    if (str(item.get("apiVersion")).partition("/")[0], item.get("kind")) not in _GITOPS_KINDS:
        return False
    if argocd.is_application(item):
        application = argocd.Application(item)
        healthy = mapping_or_empty(item, "status", "health").get("status") == "Healthy"
        return healthy and application.stage(lags=False)[0] == "applied"
    return flux.Resource(item).is_ready and not flux.Resource(item).is_suspended


def wait_for_new_cluster(site: RebuildContext, journal: Journal, agreed: RebuildPlan) -> str:
    """Wait until the nodes are Ready, and return the identity of their cluster.

    Raises UserError if the nodes do not become Ready, or if they belong to another cluster that predates the
    rebuild.
    """
    identity = live.wait_for_nodes(site.inventory, at_least=min(agreed.content["nodes"], 1))
    if identity != agreed.content["identity"]:
        refuse_an_older_cluster(site, journal)
    return identity


def refuse_an_older_cluster(site: RebuildContext, journal: Journal) -> None:
    """Raise Refusal if the reachable cluster existed before the destroy. Raises CannotObserve."""
    if predates_destroy(live.connect_api(site.inventory), journal):
        raise Refusal(
            (
                f"the kubeconfig points to the cluster {live.query_cluster_identity(site.inventory)}, which "
                "is older than this rebuild"
            ),
            "update the kubeconfig to point to the rebuilt cluster",
        )


def wait_for_gitops(site: RebuildContext, agreed: RebuildPlan, progress: Progress) -> None:
    """Wait for the old cluster's GitOps resources, because an empty cluster would look healthy. Raises UserError."""
    expected_resources, seconds = set(agreed.content["delivered"]), site.rebuild.deadline
    if not expected_resources:
        return
    try:
        eventually(
            lambda: sorted(
                expected_resources.difference(_fetch_ready_resources(live.connect_api(site.inventory)))
            ),
            lambda missing: not missing,
            expected="all GitOps resources of the old cluster are ready",
            timeouts=Timeouts(within=seconds, every=_POLL_SECONDS),
            progress=progress,
        )
    except NeverHappened as error:
        raise UserError(
            (
                f"after {seconds:g} s these GitOps resources are not ready as in the old cluster: "
                f"{error.history[-1].value}"
            ),
            "fix these resources, and commit manually created ones to Git",
        ) from error


def _fetch_ready_resources(api: Api) -> list[str]:
    return list_ready_resources(
        {**item, "kind": served.kind, "apiVersion": served.version}
        for served in discover_listable_kinds(api)[0]
        if (served.group, served.kind) in _GITOPS_KINDS
        for item in api.list(f"the {served.plural}", served.collection())
    )
