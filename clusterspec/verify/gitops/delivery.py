"""Gives ``clusterspec verify`` one view of the Git sources and sync states of both Flux and Argo CD."""

from collections.abc import Collection
from dataclasses import replace

from clusterspec.check.health.snapshot import Snapshot
from clusterspec.core.findings.ref import Ref
from clusterspec.verify.gitops import argo_delivery, flux_delivery, flux_sources
from clusterspec.verify.gitops.change import UNKNOWN_CHANGE, Change
from clusterspec.verify.gitops.consumers import CommitPredicate, Delivery, Source


def list_sources(snapshot: Snapshot) -> list[Source]:
    """Return the repositories that Flux or Argo CD deploys from, merging entries with the same name."""
    by_name: dict[str, Source] = {}
    for source in (*flux_sources.iter_root_sources(snapshot), *argo_delivery.iter_sources(snapshot)):
        existing = by_name.get(source.name, source)
        by_name[source.name] = replace(
            source,
            has_failed=existing.has_failed or source.has_failed,
            commits=tuple(dict.fromkeys(filter(None, (*existing.commits, *source.commits)))),
        )
    return list(by_name.values())


def list_sync_states(
    snapshot: Snapshot,
    wanted: CommitPredicate | None,
    unhealthy: Collection[Ref] = (),
    change: Change = UNKNOWN_CHANGE,
) -> list[Delivery]:
    """Return the sync state of the Kustomizations, HelmReleases, Applications and ApplicationSets.

    `wanted` is None if no commit is being verified. `unhealthy` holds the Kustomizations whose health checks cannot
    pass, because one of their objects has failed.
    """
    return [
        *flux_delivery.list_flux_sync_states(snapshot, wanted, change, unhealthy, list_sources(snapshot)),
        *argo_delivery.iter_sync_states(snapshot, wanted, change),
    ]
