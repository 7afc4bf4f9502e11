"""Snapshot of Flux: its sources, Kustomizations, HelmReleases, Alerts and Deployments."""

from collections.abc import Mapping
from dataclasses import dataclass

from clusterspec.check.diagnosis.snapshot import Collector, Context, Unavailable, value_or
from clusterspec.probes import kubernetes
from clusterspec.probes.cluster.kubeobjects import Workload
from clusterspec.probes.gitops import flux
from clusterspec.probes.gitops import flux_troubles as troubles
from clusterspec.probes.gitops.flux import Alert, HelmRelease, Kustomization, Source
from clusterspec.probes.workloads.dependencies import Needs
from clusterspec.target.inventory import Gitops


@dataclass(frozen=True, slots=True)
class Observations:
    """A snapshot of Flux. `planned` is the inventory's [gitops] table; `workloads` covers all namespaces."""

    planned: Gitops | Unavailable
    sources: tuple[Source, ...] | Unavailable
    kustomizations: tuple[Kustomization, ...] | Unavailable
    releases: tuple[HelmRelease, ...] | Unavailable
    alerts: tuple[Alert, ...] | Unavailable
    workloads: tuple[Workload, ...] | Unavailable


def _require_gitops(context: Context) -> Gitops:
    if context.inventory.gitops is None:
        raise LookupError("the inventory has no [gitops]")
    return context.inventory.gitops


COLLECTORS: Mapping[str, Collector] = {
    "planned": _require_gitops,
    "sources": lambda context: _require_gitops(context) and context.ask(flux.list_sources),
    "kustomizations": lambda context: _require_gitops(context) and context.ask(flux.list_kustomizations),
    "releases": lambda context: _require_gitops(context) and context.ask(flux.list_helm_releases),
    "alerts": lambda context: _require_gitops(context) and context.ask(flux.list_alerts),
    "workloads": lambda context: _require_gitops(context) and context.ask(kubernetes.workloads),
}


def find_dependency_cycle(snapshot: Observations) -> tuple[str, ...]:
    """Return the Kustomizations that form a dependency cycle."""
    return Needs(
        {
            kustomization.key: frozenset(kustomization.needs)
            for kustomization in value_or(snapshot.kustomizations, ())
        }
    ).cycle


def find_premature_timeouts(snapshot: Observations) -> list[Kustomization]:
    """Return the Kustomizations whose health check timed out, although all their workloads are ready now."""
    ready = {
        flux.object_key(workload.kind, "apps", workload.namespace, workload.name): workload.complete
        for workload in value_or(snapshot.workloads, ())
    }
    timed_out = (
        kustomization
        for kustomization in value_or(snapshot.kustomizations, ())
        if kustomization.trouble == troubles.UNHEALTHY
    )
    return [
        kustomization
        for kustomization in timed_out
        if {ready[key] for key in kustomization.objects & ready.keys()} == {True}
    ]
