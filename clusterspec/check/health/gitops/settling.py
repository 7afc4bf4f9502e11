"""Check whether a new cluster has converged: all Flux objects are Ready and all workloads available."""

from dataclasses import dataclass, field

from clusterspec.check.health.gitops import custom_resources
from clusterspec.check.health.workloads import readiness
from clusterspec.core.kube.flux import FLUX_GROUP
from clusterspec.probes.cluster.kubeapi import Api
from clusterspec.probes.gitops import flux


@dataclass(frozen=True, slots=True)
class Settling:
    """The convergence state of a cluster: the unready objects with their reasons, and the number of objects checked."""

    pending: tuple[str, ...]
    objects: int = field(compare=False)

    def __str__(self) -> str:
        return "; ".join(self.pending) or f"{self.objects} objects are ready"


def observe(api: Api, root: str = "", *, helm: bool = False) -> Settling:
    """Check the Flux objects that are not suspended, then the workloads. Raises CannotObserve.

    `root` is the "NAMESPACE/NAME" of the root Kustomization; "" for a cluster without Flux.
    `helm` says whether the cluster has HelmReleases.
    """
    # Read the Flux objects first, so that the workload list includes everything that a Ready object created.
    flux_state = _observe_flux(api, root, helm=helm) if root else Settling((), 0)
    workloads = readiness.check_availability(api)
    return Settling(
        (*flux_state.pending, *map(str, workloads.unavailable)), flux_state.objects + workloads.objects
    )


def _observe_flux(api: Api, root: str, *, helm: bool) -> Settling:
    kustomizations = flux.list_kustomizations(api)
    flux_objects = (*kustomizations, *flux.list_sources(api), *(flux.list_helm_releases(api) if helm else ()))
    custom = custom_resources.read_resource_conditions(api, kustomizations, without=(FLUX_GROUP, ".k8s.io"))
    waiting = [resource for resource in flux_objects if not resource.ready and not resource.suspended]
    # List likely causes first. A custom resource reports errors that its Kustomization omits, and objects with
    # DependencyNotReady are only waiting for others.
    has_root = any(resource.key == root for resource in kustomizations)
    pending = [] if has_root else [f"Kustomization {root} does not exist"]
    pending += map(str, custom.unready)
    pending += map(str, sorted(waiting, key=lambda resource: resource.reason == "DependencyNotReady"))
    custom_count = len(custom.ready) + len(custom.unready) + len(custom.suspended)
    return Settling(tuple(pending), len(flux_objects) + custom_count)
