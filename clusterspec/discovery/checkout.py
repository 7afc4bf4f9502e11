"""Discover node settings that the Kubernetes API does not expose from the cluster's Git repository."""

from __future__ import annotations

from collections.abc import Iterator
from ipaddress import IPv4Network
from pathlib import Path

from clusterspec.discovery.fact import Fact
from clusterspec.discovery.known import is_ipv4
from clusterspec.repository.read import read
from clusterspec.repository.repository import Repository
from clusterspec.repository.rules.mirrors_fall_back import mirrors
from clusterspec.repository.rules.routes_cover_the_pools import routes
from clusterspec.repository.values import get


def of_repository(root: Path, within: IPv4Network) -> Iterator[Fact]:
    """Yield the nodes' registry mirrors and DNS resolvers, and the advertised route.

    within: the smallest network with the load balancer addresses; a repository may describe several clusters.
    Raises NotADirectoryError.
    """
    yield Fact("repository.path", str(root.absolute()))
    found = read(root)
    if named := sorted({registry for registry, _, _ in mirrors(found)}):
        yield Fact("registry.mirrored", named, "the machines' mirrors in the repository")
    for route in routes(found):
        if route.network is not None and within.subnet_of(route.network):
            yield Fact("routes.advertised", str(route.network), str(route.place))
    yield from _resolvers(found)


def _resolvers(repository: Repository) -> Iterator[Fact]:
    """The resolvers in Talos' machine configuration."""
    for document in repository.documents:
        found = [str(each) for each in get(document.body, "machine", "network", "nameservers", default=())]
        if found and all(map(is_ipv4, found)):
            yield Fact("node.resolvers", found, str(document.at("machine", "network", "nameservers")))
