"""Flux: its sources, Kustomizations, HelmReleases, Alerts and Deployments."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from dataclasses import dataclass

from clusterspec.diagnosis.look import Sight, Subject, Unseen, seen
from clusterspec.inventory import Gitops
from clusterspec.probes import kubernetes
from clusterspec.probes.cluster.kubeobjects import Workload
from clusterspec.probes.gitops import flux
from clusterspec.probes.gitops import flux_troubles as troubles
from clusterspec.probes.gitops.flux import Alert, HelmRelease, Kustomization, Source
from clusterspec.probes.workloads.dependencies import Needs


@dataclass(frozen=True, slots=True)
class Look:
    """The state of Flux. planned: the inventory's table [gitops]. workloads: of the whole cluster."""

    planned: Gitops | Unseen
    sources: tuple[Source, ...] | Unseen
    kustomizations: tuple[Kustomization, ...] | Unseen
    releases: tuple[HelmRelease, ...] | Unseen
    alerts: tuple[Alert, ...] | Unseen
    workloads: tuple[Workload, ...] | Unseen


def _planned(subject: Subject) -> Gitops:
    if subject.inventory.gitops is None:
        raise LookupError("the inventory has no [gitops]")
    return subject.inventory.gitops


SIGHTS: Mapping[str, Sight] = {
    "planned": _planned,
    "sources": lambda subject: _planned(subject) and subject.ask(flux.sources),
    "kustomizations": lambda subject: _planned(subject) and subject.ask(flux.kustomizations),
    "releases": lambda subject: _planned(subject) and subject.ask(flux.helm_releases),
    "alerts": lambda subject: _planned(subject) and subject.ask(flux.alerts),
    "workloads": lambda subject: _planned(subject) and subject.ask(kubernetes.workloads),
}


def troubled(*kinds: str) -> Callable[[Look], bool]:
    """Return a match: a source or Kustomization is not Ready for one of these reasons (`flux_troubles`)."""
    return lambda look: any(
        each.trouble in kinds for each in (*seen(look.sources, ()), *seen(look.kustomizations, ()))
    )


def has_cycle(look: Look) -> bool:
    """Tell whether the dependencies of the Kustomizations have a cycle."""
    return bool(Needs({each.key: frozenset(each.needs) for each in seen(look.kustomizations, ())}).cycle)


def was_hasty(look: Look) -> bool:
    """Tell whether a health check failed in time, although all workloads of the Kustomization are ready now."""
    ready = {
        flux.object_key(each.kind, "apps", each.namespace, each.name): each.complete
        for each in seen(look.workloads, ())
    }
    late = (each.objects & ready.keys() for each in seen(look.kustomizations, ()) if _unhealthy(each))
    return any(found and all(ready[key] for key in found) for found in late)


def _unhealthy(one: Kustomization) -> bool:
    return one.trouble == troubles.UNHEALTHY
