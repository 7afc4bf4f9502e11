"""Flux dependencies exist and have no cycles."""

from __future__ import annotations

from collections.abc import Iterator, Mapping

from clusterspec.repository.decision import Decision, Unsure, Violation
from clusterspec.repository.reading.flux import Cluster
from clusterspec.repository.repository import Repository
from clusterspec.repository.rules import _graph, _unseen
from clusterspec.repository.values import Object, Place, maps

WITH_DEPENDENCIES = {"HelmRelease": "helm.toolkit.fluxcd.io", "Terraform": "infra.contrib.fluxcd.io"}
"""Kinds beside Kustomization whose ``spec.dependsOn`` names others of the same kind."""

Key = tuple[str, str]


def check(repo: Repository) -> Iterator[Violation | Unsure]:
    """Report missing dependencies and cycles among Kustomizations, HelmReleases and Terraform objects."""
    for cluster in repo.clusters:
        yield from _kustomizations(repo, cluster)
        for kind in WITH_DEPENDENCIES:
            yield from _others(repo, cluster, kind)


def _kustomizations(repo: Repository, cluster: Cluster) -> Iterator[Violation | Unsure]:
    known = _graph.by_key(cluster)
    edges: dict[Key, list[tuple[Key, Place]]] = {}
    for key, one in known.items():
        found = [((other.namespace, other.name), other.place) for other in one.depends_on]
        edges.setdefault(key, []).extend(each for each in found if each[0] in known)
        for (namespace, name), place in found:
            if (namespace, name) not in known:
                yield _missing(repo, cluster, place, str(one), "Kustomization", f"{namespace}/{name}")
        # A parent that waits is not ready before its children are.
        for above in _graph.ancestors(cluster, one):
            if above.wait:
                edges.setdefault(above.key, []).append((key, above.object.at("spec", "wait")))
    yield from _cycles("Kustomization", edges)


def _others(repo: Repository, cluster: Cluster, kind: str) -> Iterator[Violation | Unsure]:
    known = {
        (one.namespace, one.name): one for one in cluster.kinds(kind) if one.group == WITH_DEPENDENCIES[kind]
    }
    edges: dict[Key, list[tuple[Key, Place]]] = {key: [] for key in known}
    for key, one in known.items():
        for other, place in _dependencies(one):
            if other in known:
                edges[key].append((other, place))
            else:
                yield _missing(repo, cluster, place, str(one), kind, "/".join(other))
    yield from _cycles(kind, edges)


def _dependencies(one: Object) -> Iterator[tuple[Key, Place]]:
    for number, other in enumerate(maps(one.get("spec", "dependsOn", default=[]))):
        key = str(other.get("namespace") or one.namespace), str(other.get("name", ""))
        if "${" not in "".join(key):
            yield key, one.at("spec", "dependsOn", number)


def _missing(
    repo: Repository, cluster: Cluster, place: Place, one: str, kind: str, other: str
) -> Violation | Unsure:
    name = other.partition("/")[2]
    if "${" in other or (
        cluster.guessed and any((each.kind, each.name) == (kind, name) for each in repo.written)
    ):
        return Unsure(
            place, one, f"whether the cluster of {cluster.name} has the {kind} {other}", cause=other
        )
    violation = Violation(
        place,
        one,
        f"it depends on {other}, and there is no {kind} of that name in this cluster",
        f"the name of a {kind} that is applied",
        "missing",
        cause=f"{kind} {other}",
    )
    return _unseen.unless_source_unread(repo, violation, kind, name)


def _cycles(kind: str, edges: Mapping[Key, list[tuple[Key, Place]]]) -> Iterator[Violation]:
    """Report one violation for each back edge in a depth-first search."""
    done: set[Key] = set()
    for start in edges:
        yield from _walk(kind, edges, start, (), done)


def _walk(
    kind: str, edges: Mapping[Key, list[tuple[Key, Place]]], key: Key, path: tuple[Key, ...], done: set[Key]
) -> Iterator[Violation]:
    if key in done:
        return
    for other, place in edges.get(key, ()):
        if other == key or other in path:
            way = [*path[path.index(other) :], key] if other in path else [key]
            names = " → ".join("/".join(each) for each in (*way, other))
            yield Violation(
                place,
                f"{kind} {'/'.join(key)}",
                f"a cycle: {names}",
                "no cycle: remove a dependency, or split out the part that the others need",
                "cycle",
            )
        else:
            yield from _walk(kind, edges, other, (*path, key), done)
    done.add(key)


DECISION = Decision(
    slug="dependencies-lead-somewhere",
    of_flux=True,
    signs="dependsOn",
    incident="dependson-cycle",
    applies=_graph.no_cluster,
    check=check,
)
