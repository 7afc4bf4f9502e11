"""Repository rule: Flux dependencies exist and have no cycles."""

from collections.abc import Iterator, Mapping

from clusterspec.bootstrap.repository.analysis import apply_order, unseen
from clusterspec.bootstrap.repository.decision import Decision, Undetermined, Violation
from clusterspec.bootstrap.repository.reading.flux import Cluster
from clusterspec.bootstrap.repository.repository import Repository
from clusterspec.bootstrap.repository.simulation.simulation import simulate_cluster
from clusterspec.bootstrap.repository.simulation.steps import Link
from clusterspec.bootstrap.repository.values import FileLocation, RenderedObject
from clusterspec.core.jsonobjects import filter_mappings

WITH_DEPENDENCIES = {"HelmRelease": "helm.toolkit.fluxcd.io", "Terraform": "infra.contrib.fluxcd.io"}
"""Kinds other than Kustomization that have ``spec.dependsOn``, with their API groups."""

Key = tuple[str, str]


def check(repo: Repository) -> Iterator[Violation | Undetermined]:
    """Report missing dependencies and cycles among Kustomizations, HelmReleases and Terraform objects."""
    for cluster in repo.clusters:
        yield from _check_kustomizations(repo, cluster)
        for kind in WITH_DEPENDENCIES:
            yield from _check_kind(repo, cluster, kind)


def _check_kustomizations(repo: Repository, cluster: Cluster) -> Iterator[Violation | Undetermined]:
    kustomizations = apply_order.index_kustomizations(cluster)
    edges: dict[Key, list[tuple[Key, FileLocation]]] = {}
    for key, kustomization in kustomizations.items():
        dependencies = [
            ((dependency.namespace, dependency.name), dependency.place)
            for dependency in kustomization.depends_on
        ]
        edges.setdefault(key, []).extend(edge for edge in dependencies if edge[0] in kustomizations)
        for (namespace, name), place in dependencies:
            if (namespace, name) not in kustomizations:
                yield _report_missing(
                    repo, cluster, place, str(kustomization), "Kustomization", f"{namespace}/{name}"
                )
        # A parent Kustomization with `wait: true` implicitly depends on its children: it is ready only after them.
        if (parent := apply_order.parent(cluster, kustomization)) and parent.wait:
            edges.setdefault(parent.key, []).append((key, parent.object.at("spec", "wait")))
    # Baselines store the wording of these cycles, which depends on the order of the search.
    cycles = list(_find_cycles("Kustomization", edges))
    yield from cycles or _find_cycles_through_children(repo, cluster)


def _find_cycles_through_children(repo: Repository, cluster: Cluster) -> Iterator[Violation]:
    """Report a dependency on a Kustomization that cannot exist, or become ready, before its dependent."""
    for deadlock in simulate_cluster(repo, cluster).deadlocks:
        dependencies = [(step, need) for step, need in deadlock.chain if need.link is Link.DEPENDS_ON]
        if dependencies and all(
            step.subject.startswith("Kustomization ") and not need.target for step, need in deadlock.chain
        ):
            step, need = dependencies[0]
            message = f"dependency cycle: {deadlock.describe_chain()}"
            yield Violation(need.place or FileLocation("."), step.subject, message, deadlock.advice, "cycle")


def _check_kind(repo: Repository, cluster: Cluster, kind: str) -> Iterator[Violation | Undetermined]:
    objects_by_key = {
        (obj.namespace, obj.name): obj for obj in cluster.kinds(kind) if obj.group == WITH_DEPENDENCIES[kind]
    }
    edges: dict[Key, list[tuple[Key, FileLocation]]] = {key: [] for key in objects_by_key}
    for key, obj in objects_by_key.items():
        for dependency, place in _dependencies(obj):
            if dependency in objects_by_key:
                edges[key].append((dependency, place))
            else:
                yield _report_missing(repo, cluster, place, str(obj), kind, "/".join(dependency))
    yield from _find_cycles(kind, edges)


def _dependencies(obj: RenderedObject) -> Iterator[tuple[Key, FileLocation]]:
    for number, dependency in enumerate(filter_mappings(obj.get("spec", "dependsOn", default=[]))):
        key = str(dependency.get("namespace") or obj.namespace), str(dependency.get("name", ""))
        if "${" not in "".join(key):
            yield key, obj.at("spec", "dependsOn", number)


def _report_missing(
    repo: Repository, cluster: Cluster, place: FileLocation, dependent: str, kind: str, dependency: str
) -> Violation | Undetermined:
    name = dependency.partition("/")[2]
    if "${" in dependency or (
        cluster.guessed and any((obj.kind, obj.name) == (kind, name) for obj in repo.written)
    ):
        return Undetermined(
            place,
            dependent,
            f"cannot determine whether the cluster of {cluster.name} has the {kind} {dependency}",
            cause=dependency,
        )
    violation = Violation(
        place,
        dependent,
        f"it depends on {dependency}, and there is no {kind} of that name in this cluster",
        f"the name of a {kind} that is applied",
        "missing",
        cause=f"{kind} {dependency}",
    )
    return unseen.unless_source_unread(repo, violation, kind, name)


def _find_cycles(kind: str, edges: Mapping[Key, list[tuple[Key, FileLocation]]]) -> Iterator[Violation]:
    """Report one violation for each back edge in a depth-first search."""
    visited: set[Key] = set()
    for start in edges:
        yield from _walk(kind, edges, start, (), visited)


def _walk(
    kind: str,
    edges: Mapping[Key, list[tuple[Key, FileLocation]]],
    key: Key,
    path: tuple[Key, ...],
    visited: set[Key],
) -> Iterator[Violation]:
    if key in visited:
        return
    for dependency, place in edges.get(key, ()):
        if dependency == key or dependency in path:
            cycle = [*path[path.index(dependency) :], key] if dependency in path else [key]
            names = " → ".join("/".join(node) for node in (*cycle, dependency))
            yield Violation(
                place,
                f"{kind} {'/'.join(key)}",
                f"dependency cycle: {names}",
                "no cycle: remove a dependency, or split out the part that the others need",
                "cycle",
            )
        else:
            yield from _walk(kind, edges, dependency, (*path, key), visited)
    visited.add(key)


DECISION = Decision(
    slug="dependencies-lead-somewhere",
    of_flux=True,  # Checks only objects that Flux applies.
    signs="dependsOn",
    incident="dependson-cycle",
    applies=apply_order.why_not_applicable,
    check=check,
)
