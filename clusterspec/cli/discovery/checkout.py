"""Read the cluster's Git repository for node settings that the Kubernetes API does not expose."""

from collections.abc import Iterator
from ipaddress import IPv4Network
from pathlib import Path

from clusterspec.bootstrap.repository.read import read
from clusterspec.bootstrap.repository.repository import Repository
from clusterspec.bootstrap.repository.rules.infrastructure.mirrors_fall_back import find_registry_mirrors
from clusterspec.bootstrap.repository.rules.infrastructure.routes_cover_the_pools import (
    find_advertised_routes,
)
from clusterspec.bootstrap.repository.values import get
from clusterspec.cli.discovery.fact import Fact
from clusterspec.cli.discovery.known import is_ipv4


def discover_repository(root: Path, within: IPv4Network) -> Iterator[Fact]:
    """Yield the nodes' registry mirrors and DNS resolvers, and the advertised route. Raises NotADirectoryError.

    `within` is the smallest network that contains the cluster's load balancer addresses. Only routes that cover it are
    used, because a repository may describe several clusters.
    """
    yield Fact("repository.path", str(root.absolute()))
    repository = read(root)
    if registries := sorted({registry for registry, _, _ in find_registry_mirrors(repository)}):
        yield Fact(
            "registry.mirrored", registries, "the nodes' registry mirrors, as configured in the repository"
        )
    for route in find_advertised_routes(repository):
        if route.network is not None and within.subnet_of(route.network):
            yield Fact("routes.advertised", str(route.network), str(route.place))
    yield from _discover_resolvers(repository)


def _discover_resolvers(repository: Repository) -> Iterator[Fact]:
    """Yield the DNS resolvers from the Talos machine configuration."""
    for document in repository.documents:
        nameservers = [
            str(address) for address in get(document.body, "machine", "network", "nameservers", default=())
        ]
        if nameservers and all(map(is_ipv4, nameservers)):
            yield Fact("node.resolvers", nameservers, str(document.at("machine", "network", "nameservers")))
