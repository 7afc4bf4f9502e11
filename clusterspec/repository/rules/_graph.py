"""The order in which Flux applies the Kustomizations of a cluster."""

from __future__ import annotations

from collections.abc import Iterator, Mapping

from clusterspec.repository.reading.flux import Cluster, FluxKustomization
from clusterspec.repository.repository import Repository
from clusterspec.repository.values import Object

Key = tuple[str, str]
Before = Mapping[Key, frozenset[Key]]


def by_key(cluster: Cluster) -> Mapping[Key, FluxKustomization]:
    """The Kustomizations of a cluster by namespace and name."""
    return cluster.by_key


def as_applied(cluster: Cluster, one: FluxKustomization) -> Object:
    """The object of a Kustomization. A root applies itself, with the patches of its own folder."""
    if one is not cluster.root:
        return one.object
    return next((other for other in cluster.objects if other.key == one.object.key), one.object)


def parent(cluster: Cluster, one: FluxKustomization) -> FluxKustomization | None:
    """The Kustomization that yields this one; None for the root."""
    above = cluster.by_key.get(of_renderer(one.object.renderer))
    return above if above is not None and above.key != one.key else None


def ancestors(cluster: Cluster, one: FluxKustomization) -> Iterator[FluxKustomization]:
    """The Kustomizations above this one, the nearest first."""
    seen = {one.key}
    above = parent(cluster, one)
    while above is not None and above.key not in seen:
        seen.add(above.key)
        yield above
        above = parent(cluster, above)


def before(cluster: Cluster) -> Mapping[Key, frozenset[Key]]:
    """Map each Kustomization to the Kustomizations that are ready before it is first applied.

    These are its dependencies, everything that they depend on or wait for, and the dependencies of its ancestors.
    """
    known = by_key(cluster)
    awaited: dict[Key, set[Key]] = {}
    needs = {
        key: {
            (other.namespace, other.name)
            for each in (one, *ancestors(cluster, one))
            for other in each.depends_on
            if (other.namespace, other.name) in known
        }
        for key, one in known.items()
    }
    for key, one in known.items():
        above = parent(cluster, one)
        checked = {(each.kind, each.namespace, each.name) for each in above.health_checks} if above else ()
        if above is not None and (above.wait or ("Kustomization", *key) in checked):
            awaited.setdefault(above.key, set()).add(key)
    return {key: _closure(needs, awaited, key) for key in known}


def waits_for(cluster: Cluster, ready_before: Before, later: Key, first: Key) -> bool:
    """Whether one Kustomization is applied only after another: it depends on it, or is one of its objects."""
    if later == first or later not in cluster.by_key:
        return False
    above = ancestors(cluster, cluster.by_key[later])
    return first in ready_before[later] or any(ancestor.key == first for ancestor in above)


def _closure(needs: Mapping[Key, set[Key]], awaited: Mapping[Key, set[Key]], start: Key) -> frozenset[Key]:
    found: set[Key] = set()
    waiting = list(needs.get(start, ()))
    while waiting:
        one = waiting.pop()
        if one not in found:
            found.add(one)
            waiting += (*needs.get(one, ()), *awaited.get(one, ()))
    return frozenset(found)


def of_renderer(renderer: str) -> Key:
    """Convert an object's ``renderer`` ("namespace/name") to the key of its Kustomization."""
    namespace, _, name = renderer.partition("/")
    return namespace, name


def no_cluster(repo: Repository) -> str:
    """Why a rule about Flux does not apply, or ""."""
    return "" if repo.clusters else "this repository has no Flux root Kustomization"
