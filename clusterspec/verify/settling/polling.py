"""Polls the few resource kinds that show whether a sync or rollout is in progress."""

from collections.abc import Iterator
from datetime import UTC, datetime

from clusterspec.check.health.snapshot import Snapshot
from clusterspec.core.jsonobjects import JsonObject, get_list
from clusterspec.core.kube import argocd, flux, rollouts
from clusterspec.probes.cluster import objects
from clusterspec.probes.cluster.kubeapi import Api, is_forbidden
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.together import map_concurrently

_KINDS = {
    "apps": rollouts.ROLLOUT_KINDS,
    argocd.GROUP: ("Application", "ApplicationSet", "AppProject"),
    f"helm.{flux.FLUX_GROUP}": ("HelmRelease",),
    f"kustomize.{flux.FLUX_GROUP}": ("Kustomization",),
    f"source.{flux.FLUX_GROUP}": (
        "GitRepository",
        "OCIRepository",
        "Bucket",
        "ExternalArtifact",
        "HelmChart",
    ),
    "source.extensions.fluxcd.io": ("ArtifactGenerator",),
}


class Poller:
    """A callable that takes a snapshot of only the GitOps objects and workloads.

    Secrets are not redacted from this snapshot, so report only object names, sync states and revisions from it.
    `forbidden` collects the kinds that the user may not list.
    """

    def __init__(self, api: Api, namespace: str = "") -> None:
        """Discover which of the kinds the API server serves. Raises CannotObserve."""
        self._api, self._namespace_path = api, f"/namespaces/{namespace}" if namespace else ""
        self._kinds = list({kind.name: kind for kind in reversed([*_discover_kinds(api)])}.values())
        self.forbidden: set[str] = set()

    def __call__(self) -> Snapshot:
        """List all polled kinds in parallel. Raises CannotObserve."""
        items_by_kind = map_concurrently(
            self._list_objects, self._kinds, most=objects.MAX_CONCURRENT_REQUESTS
        )
        return Snapshot((item for items in items_by_kind.values() for item in items), datetime.now(UTC), {})

    def _list_objects(self, kind: objects.Kind) -> list[JsonObject]:
        try:
            items = self._api.list(f"the {kind.plural}", f"{kind.group}{self._namespace_path}/{kind.plural}")
        except CannotObserve as error:
            if not is_forbidden(error):
                raise
            self.forbidden.add(kind.name)
            return []
        return [
            {**item, "kind": kind.name, "apiVersion": kind.group.removeprefix("/apis/")} for item in items
        ]


def _discover_kinds(api: Api) -> Iterator[objects.Kind]:
    """Yield the served versions of the polled kinds, with the preferred version first."""
    for group, paths in objects.discover_group_versions(api).items():
        for path in paths if group in _KINDS else ():
            for resource in get_list(api.get(f"the kinds of {path}", path) or {}, "resources"):
                if resource.get("kind") in _KINDS[group] and "/" not in resource["name"]:
                    yield objects.Kind(path, resource["name"], resource["kind"])
