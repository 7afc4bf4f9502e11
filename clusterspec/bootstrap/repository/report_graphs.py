"""Convert each simulated bootstrap to the graph that the HTML report draws."""

from collections.abc import Iterator, Mapping
from dataclasses import replace
from itertools import pairwise

from clusterspec.bootstrap.repository import graph
from clusterspec.bootstrap.repository.reading.flux import Cluster
from clusterspec.bootstrap.repository.repository import Repository
from clusterspec.bootstrap.repository.simulation.simulation import (
    Simulation,
    simulate_applications,
    simulate_cluster,
)
from clusterspec.bootstrap.repository.simulation.steps import Stage
from clusterspec.core.text import format_duration
from clusterspec.reports.record import model

_Edge = tuple[Stage, Stage]
"""A stage, and a stage that waits for it."""


def build_graphs(repo: Repository) -> Iterator[model.Graph]:
    """Yield a graph for each Flux cluster, and one for the Argo CD Applications."""
    for cluster in repo.clusters:
        yield _build_flux_graph(cluster, simulate_cluster(repo, cluster))
    if (bootstrap := simulate_applications(repo)).stages:
        yield _build_argo_graph(bootstrap)


def _build_flux_graph(cluster: Cluster, bootstrap: Simulation) -> model.Graph:
    declared = graph.build_graph(cluster)
    drawn = {node.name for node in declared.nodes}
    names: dict[Stage, str] = {}
    for (namespace, name), stage in bootstrap.by_key.items():
        is_drawn = name in drawn and (namespace, name) != cluster.root.key
        names[stage] = name if is_drawn else f"{namespace}/{name}"
    nodes = {
        node.name: model.GraphNode(
            node.name,
            note=format_duration(node.seconds) if node.seconds else "",
            critical=node.critical,
            wrong="it does not exist" if node.missing else "it depends on itself" if node.cyclic else "",
        )
        for node in declared.nodes
    }
    # The root precedes everything, so it is drawn only if it is part of a deadlock.
    root = bootstrap.by_key[cluster.root.key]
    if any(root in edge for edge in _find_cycle_edges(bootstrap)):
        nodes.setdefault(names[root], model.GraphNode(names[root]))
    children = ((names[stage.parent], names[stage]) for stage in bootstrap.stages if stage.parent)
    edges = (*declared.edges, *(edge for edge in children if edge[0] in nodes))
    outline = model.Graph(cluster.name, tuple(nodes.values()), edges, declared.critical, declared.seconds)
    return _mark_deadlocks(outline, bootstrap, names)


def _build_argo_graph(bootstrap: Simulation) -> model.Graph:
    names: dict[Stage, str] = {}
    taken: set[str] = set()
    for stage in bootstrap.stages:
        name = stage.name.removeprefix("Application ")
        names[stage] = f"{name} ({stage.object.at()})" if name in taken else name
        taken.add(name)
    edges = [edge for edge in pairwise(bootstrap.stages) if edge[0].application is edge[1].application]
    edges += ((stage.parent, stage) for stage in bootstrap.stages if stage.parent)
    outline = model.Graph(
        bootstrap.name,
        tuple(map(model.GraphNode, names.values())),
        tuple((names[first], names[second]) for first, second in edges),
        node_kind="sync wave",
    )
    return _mark_deadlocks(outline, bootstrap, names)


def _find_cycle_edges(bootstrap: Simulation) -> dict[_Edge, str]:
    """Return the edges of the proven deadlocks, each with its chain. A deadlock within one stage is a loop."""
    edges: dict[_Edge, str] = {}
    for deadlock in bootstrap.deadlocks:
        if not deadlock.certain:
            continue
        links = [(need.options[0].stage, step.stage) for step, need in deadlock.chain]
        pairs = [(provider, waiter) for provider, waiter in links if provider and waiter]
        across_stages = [(provider, waiter) for provider, waiter in pairs if provider is not waiter]
        for edge in across_stages or pairs:
            edges.setdefault(edge, deadlock.describe_chain())
    return edges


def _mark_deadlocks(outline: model.Graph, bootstrap: Simulation, names: Mapping[Stage, str]) -> model.Graph:
    cycle_edges = _find_cycle_edges(bootstrap)
    chains = {names[stage]: f"deadlock: {chain}" for edge, chain in cycle_edges.items() for stage in edge}
    blocked = {names[stage] for stage in bootstrap.stages if stage.ready in bootstrap.blocked}
    deadlocked = tuple((names[first], names[second]) for first, second in cycle_edges)
    depths = _compute_depths(outline)
    nodes = (
        replace(
            node,
            depth=depths[node.name],
            wrong=chains.get(node.name, node.wrong),
            blocked=node.name in blocked,
        )
        for node in outline.nodes
    )
    return replace(
        outline,
        nodes=tuple(sorted(nodes, key=lambda node: (node.depth, node.name))),
        edges=tuple(sorted({*outline.edges, *deadlocked})),
        deadlocked=deadlocked,
    )


def _compute_depths(outline: model.Graph) -> dict[str, int]:
    dependencies: dict[graph.Key, list[graph.Key]] = {("", node.name): [] for node in outline.nodes}
    for first, second in outline.edges:
        dependencies["", second].append(("", first))
    depths: dict[str, int] = {}
    for key in graph.sort_topologically(dependencies)[0]:
        depths[key[1]] = 1 + max((depths.get(name, -1) for _, name in dependencies[key]), default=-1)
    return depths
