"""Whether a new cluster has finished: all that Flux applies is Ready, and every workload has its pods."""

from __future__ import annotations

from dataclasses import dataclass, field
from typing import TYPE_CHECKING

from clusterspec.probes.gitops import flux
from clusterspec.probes.workloads import availability

if TYPE_CHECKING:
    from clusterspec.probes.cluster.kubeapi import Api


@dataclass(frozen=True, slots=True)
class Settling:
    """pending: the objects that are not ready, each with its reason. objects: how many were looked at."""

    pending: tuple[str, ...]
    objects: int = field(compare=False)

    def __str__(self) -> str:
        return "; ".join(self.pending) or f"{self.objects} objects are ready"


def observe(api: Api, root: str = "", *, helm: bool = False) -> Settling:
    """Look at the objects of Flux that are not suspended, and then at the workloads. Raises CannotObserve.

    root: "NAMESPACE/NAME" of the Kustomization that creates the others; "" for a cluster without Flux.
    helm: it has HelmReleases.
    """
    # In this order, so that whatever a Ready object has created is in a later list.
    reconciled: list[flux.Reconciled] = [*flux.kustomizations(api)] if root else []
    pending = [f"Kustomization {root} does not exist"] * (
        bool(root) and root not in {one.key for one in reconciled}
    )
    if root:
        reconciled += [*flux.sources(api), *(flux.helm_releases(api) if helm else ())]
    waiting = [one for one in reconciled if not one.ready and not one.suspended]
    # Those that only wait for another one come last.
    pending += map(str, sorted(waiting, key=lambda one: one.reason == "DependencyNotReady"))
    workloads = availability.availability(api)
    return Settling((*pending, *map(str, workloads.unavailable)), len(reconciled) + workloads.objects)
