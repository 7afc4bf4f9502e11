"""The dependency graph of a cluster's Flux Kustomizations, with depths and the critical path."""

import graphlib
from collections.abc import Iterable, Mapping
from dataclasses import dataclass

from clusterspec.bootstrap.repository.reading.flux import Cluster, FluxKustomization

Key = tuple[str, str]


@dataclass(frozen=True, slots=True)
class Node:
    """One Kustomization in the graph.

    Attributes:
        depth: The length of its longest dependency chain; 0 if it has no dependencies.
        seconds: Its effective timeout.
        critical: Whether it is on the critical path, the chain with the largest sum of timeouts.
        missing: Whether it is named in a ``dependsOn`` but does not exist.
        cyclic: Whether it is part of a dependency cycle.

    """

    name: str
    depth: int
    seconds: float
    critical: bool = False
    missing: bool = False
    cyclic: bool = False


@dataclass(frozen=True, slots=True)
class Graph:
    """The graph of one cluster. ``edges`` go from a dependency to its dependent.

    ``critical`` is the path with the largest sum of timeouts, in order, and ``seconds`` is that sum.
    """

    cluster: str
    nodes: tuple[Node, ...]
    edges: tuple[tuple[str, str], ...]
    critical: tuple[str, ...]
    seconds: float


def build_graph(cluster: Cluster) -> Graph:
    """Build the dependency graph of a cluster, without its root Kustomization."""
    kustomizations = {
        kustomization.key: kustomization
        for kustomization in cluster.kustomizations
        if kustomization.key != cluster.root.key
    }
    dependencies = {
        key: [(reference.namespace, reference.name) for reference in kustomization.depends_on]
        for key, kustomization in kustomizations.items()
    }
    missing = {
        target for targets in dependencies.values() for target in targets if target not in kustomizations
    }
    nodes: dict[Key, list[Key]] = {**dependencies, **{key: [] for key in missing}}
    order, cyclic = sort_topologically(nodes)
    timeouts = {key: _effective_timeout(kustomizations.get(key)) for key in nodes}
    depth: dict[Key, int] = {}
    total_seconds: dict[Key, float] = {}
    predecessors: dict[Key, Key | None] = {}
    for key in order:
        visited_dependencies = [node for node in nodes[key] if node in depth]
        depth[key] = 1 + max((depth[node] for node in visited_dependencies), default=-1)
        slowest = max(visited_dependencies, key=lambda node: (total_seconds[node], node), default=None)
        predecessors[key] = slowest
        total_seconds[key] = timeouts[key] + (total_seconds[slowest] if slowest else 0)
    chain = _find_critical_path(total_seconds, predecessors)
    names = {key: _display_name(key, nodes) for key in nodes}
    return Graph(
        cluster=cluster.name,
        nodes=tuple(
            Node(names[key], depth[key], timeouts[key], key in chain, key in missing, key in cyclic)
            for key in sorted(nodes, key=lambda node: (depth[node], names[node]))
        ),
        edges=tuple(sorted((names[target], names[key]) for key in nodes for target in nodes[key])),
        critical=tuple(names[key] for key in chain),
        seconds=total_seconds[chain[-1]] if chain else 0.0,
    )


def sort_topologically(dependencies: Mapping[Key, Iterable[Key]]) -> tuple[list[Key], frozenset[Key]]:
    """Return the nodes in dependency order, breaking cycles, and the set of nodes that are on a cycle."""
    dependencies = {key: list(targets) for key, targets in dependencies.items()}
    cyclic: set[Key] = set()
    while True:
        try:
            order = list(graphlib.TopologicalSorter(dependencies).static_order())
        except graphlib.CycleError as error:
            cycle: list[Key] = error.args[1]
            cyclic.update(cycle)
            # In the cycle of the sorter, each node depends on the one before it.
            dependencies[cycle[1]] = [node for node in dependencies[cycle[1]] if node != cycle[0]]
            continue
        return order, frozenset(cyclic)


def _effective_timeout(kustomization: FluxKustomization | None) -> float:
    """How long Flux waits for a Kustomization at most: its timeout, which is its interval when none is given."""
    return 0.0 if kustomization is None else kustomization.timeout or kustomization.interval or 0.0


def _find_critical_path(
    total_seconds: Mapping[Key, float], predecessors: Mapping[Key, Key | None]
) -> list[Key]:
    chain: list[Key] = []
    current = max(total_seconds, key=lambda node: (total_seconds[node], node), default=None)
    while current is not None:
        chain.append(current)
        current = predecessors[current]
    return chain[::-1]


def _display_name(key: Key, nodes: Iterable[Key]) -> str:
    """Return the name of a node, with the namespace only if the name is ambiguous."""
    same_name = [node for node in nodes if node[1] == key[1]]
    return key[1] if len(same_name) == 1 else "/".join(key)
