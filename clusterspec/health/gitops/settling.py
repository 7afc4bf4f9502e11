"""Whether a new cluster has finished: all that Flux applies is Ready, and every workload has its pods."""

from __future__ import annotations

from dataclasses import dataclass, field
from typing import TYPE_CHECKING

from clusterspec.health.gitops import custom_resources
from clusterspec.health.workloads import readiness
from clusterspec.kube.flux import GROUP
from clusterspec.probes.gitops import flux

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
    # Flux first, so that whatever a Ready object has created is in a later list.
    of_flux = _of_flux(api, root, helm=helm) if root else Settling((), 0)
    workloads = readiness.availability(api)
    return Settling((*of_flux.pending, *map(str, workloads.unavailable)), of_flux.objects + workloads.objects)


def _of_flux(api: Api, root: str, *, helm: bool) -> Settling:
    kustomizations = flux.kustomizations(api)
    reconciled = (*kustomizations, *flux.sources(api), *(flux.helm_releases(api) if helm else ()))
    custom = custom_resources.conditions(api, kustomizations, without=(GROUP, ".k8s.io"))
    waiting = [one for one in reconciled if not one.ready and not one.suspended]
    # Causes first: a custom resource has the message that its Kustomization lacks, and others only wait for that.
    pending = (
        *([] if any(one.key == root for one in kustomizations) else [f"Kustomization {root} does not exist"]),
        *map(str, custom.unready),
        *map(str, sorted(waiting, key=lambda one: one.reason == "DependencyNotReady")),
    )
    return Settling(
        pending, len(reconciled) + len(custom.ready) + len(custom.unready) + len(custom.suspended)
    )
