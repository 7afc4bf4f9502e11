"""The order in which Flux applies the Kustomizations of a cluster."""

from collections.abc import Iterator, Mapping

from clusterspec.bootstrap.repository.reading.flux import Cluster, FluxKustomization
from clusterspec.bootstrap.repository.repository import Repository
from clusterspec.bootstrap.repository.values import RenderedObject

Key = tuple[str, str]
"""The namespace and name of a Flux Kustomization."""
Prerequisites = Mapping[Key, frozenset[Key]]
"""For each Kustomization, the Kustomizations that are ready before it is applied."""


def index_kustomizations(cluster: Cluster) -> Mapping[Key, FluxKustomization]:
    """The Kustomizations of a cluster by namespace and name."""
    return cluster.by_key


def get_applied_manifest(cluster: Cluster, kustomization: FluxKustomization) -> RenderedObject:
    """Return a Kustomization's manifest as Flux applies it.

    The root Kustomization manages its own manifest, so patches in the root folder may change that manifest.
    """
    if kustomization is not cluster.root:
        return kustomization.object
    return next(
        (other for other in cluster.objects if other.key == kustomization.object.key), kustomization.object
    )


def parent(cluster: Cluster, kustomization: FluxKustomization) -> FluxKustomization | None:
    """Return the Kustomization that applies this Kustomization's manifest, or None for the root."""
    owner = cluster.by_key.get(parse_renderer_key(kustomization.object.renderer))
    return owner if owner is not None and owner.key != kustomization.key else None


def ancestors(cluster: Cluster, kustomization: FluxKustomization) -> Iterator[FluxKustomization]:
    """Yield a Kustomization's parent, grandparent and so on."""
    seen = {kustomization.key}
    owner = parent(cluster, kustomization)
    while owner is not None and owner.key not in seen:
        seen.add(owner.key)
        yield owner
        owner = parent(cluster, owner)


def waits_for(cluster: Cluster, ready_before: Prerequisites, later: Key, first: Key) -> bool:
    """Whether ``later`` is applied after ``first``, because ``first`` is its prerequisite or its ancestor."""
    if later == first or later not in cluster.by_key:
        return False
    parents = ancestors(cluster, cluster.by_key[later])
    return first in ready_before[later] or any(ancestor.key == first for ancestor in parents)


def parse_renderer_key(renderer: str) -> Key:
    """Convert an object's ``renderer`` ("namespace/name") to the key of its Kustomization."""
    namespace, _, name = renderer.partition("/")
    return namespace, name


def why_not_applicable(repo: Repository) -> str:
    """Why a rule about Flux does not apply, or ""."""
    return "" if repo.clusters else "this repository has no Flux root Kustomization"
