"""Repository rule: advertised Tailscale subnet routes are valid and cover the load balancer address pools."""

import re
from collections.abc import Iterator
from dataclasses import dataclass
from ipaddress import IPv4Network

from clusterspec.bootstrap.repository.analysis import address_pools, words
from clusterspec.bootstrap.repository.decision import Decision, Violation
from clusterspec.bootstrap.repository.repository import Repository
from clusterspec.bootstrap.repository.rules.infrastructure.gates_wait_for_what_exists import find_api_vips
from clusterspec.bootstrap.repository.values import FileLocation
from clusterspec.core.jsonobjects import list_or_empty, walk_values

ROUTES = re.compile(r"(?:--advertise-routes|TS_ROUTES|advertise_routes)[=\s]+[\"']?([0-9./,]+)")
KEYS = {"advertiseRoutes", "advertise_routes", "TS_ROUTES"}


@dataclass(frozen=True, slots=True)
class Route:
    """An advertised subnet route.

    Attributes:
        said: The route as it is written in the repository.
        network: The parsed route, or None if the text is not a valid network.
    """

    said: str
    place: FileLocation
    network: IPv4Network | None


def check(repo: Repository) -> Iterator[Violation]:
    """Report invalid routes, and address pools and VIPs that no route covers."""
    advertised = list(dict.fromkeys(find_advertised_routes(repo)))
    for route in advertised:
        if route.network is None:
            message = f"{route.said} is not a valid CIDR: it is malformed or has host bits set"
            yield Violation(route.place, f"route {route.said}", message, "a network without host bits")
    networks = [entry.network for entry in advertised if entry.network]
    if not networks or len(networks) < len(advertised):
        return
    route_list = ", ".join(sorted(map(str, networks)))
    for _, pools in address_pools.group_by_cluster(repo):
        for pool_range in (
            pool_range
            for pool in pools
            for pool_range in address_pools.list_ranges(pool)
            if not pool_range.is_other
        ):
            if pool_range.ends and not all(
                any(end in network for network in networks) for end in pool_range.ends
            ):
                message = f"{pool_range.said} is not covered by the advertised routes: {route_list}"
                yield Violation(
                    pool_range.place, str(pool_range.pool), message, "a route that covers the pool"
                )
    for vip in sorted(find_api_vips(repo)):
        if not any(vip in network for network in networks):
            message = f"the API server VIP {vip} is outside the advertised routes: {route_list}"
            yield Violation(
                advertised[0].place, f"route {advertised[0].said}", message, "a route that covers the VIP"
            )


def find_advertised_routes(repo: Repository) -> Iterator[Route]:
    """Yield the IPv4 subnet routes that the repository advertises through Tailscale."""
    for place, route_text in _find_route_settings(repo):
        yield from (
            Route(entry, place, _parse_network(entry))
            for entry in route_text.split(",")
            if entry and ":" not in entry
        )


def _find_route_settings(repo: Repository) -> Iterator[tuple[FileLocation, str]]:
    for place, text in words.list_all_strings(repo):
        yield from ((place, match) for match in ROUTES.findall(text))
    for document in repo.documents:
        for path, value in walk_values(document.body):
            if path and path[-1] in KEYS:
                entries = list_or_empty(value) or [value]
                yield from (
                    (document.at(*path), str(entry)) for entry in entries if re.match(r"\d", str(entry))
                )


def _parse_network(route_text: str) -> IPv4Network | None:
    try:
        return IPv4Network(route_text)
    except ValueError:
        return None


DECISION = Decision(
    slug="routes-cover-the-pools",
    optional=True,
    signs=r"(?i)advertise|TS_ROUTES|Pool\b",
    incident="tailscale-bad-cidr",
    reads=("yaml", "rendered", "hcl", "shell"),
    applies=lambda repo: (
        ""
        if any(True for _ in find_advertised_routes(repo))
        else "this repository advertises no Tailscale subnet route"
    ),
    check=check,
)
