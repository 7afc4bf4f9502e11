"""Advertised routes are valid networks and cover the address pools."""

from __future__ import annotations

import re
from collections.abc import Iterator
from dataclasses import dataclass
from ipaddress import IPv4Network

from clusterspec.repository.decision import Decision, Violation
from clusterspec.repository.repository import Repository
from clusterspec.repository.rules import _pools, _words
from clusterspec.repository.rules.gates_wait_for_what_exists import vips
from clusterspec.repository.values import Place, walk

ROUTES = re.compile(r"(?:--advertise-routes|TS_ROUTES|advertise_routes)[=\s]+[\"']?([0-9./,]+)")
KEYS = {"advertiseRoutes", "advertise_routes", "TS_ROUTES"}


@dataclass(frozen=True, slots=True)
class Route:
    """An advertised route. ``said`` is its text, and ``network`` is None if the text is not a valid network."""

    said: str
    place: Place
    network: IPv4Network | None


def check(repo: Repository) -> Iterator[Violation]:
    """Report invalid routes, and address pools and VIPs that no route covers."""
    advertised = list(dict.fromkeys(routes(repo)))
    for route in advertised:
        if route.network is None:
            found = f"{route.said} is no network: it has host bits, or is no address"
            yield Violation(route.place, f"route {route.said}", found, "a network without host bits")
    networks = [each.network for each in advertised if each.network]
    if not networks or len(networks) < len(advertised):
        return
    said = ", ".join(sorted(map(str, networks)))
    for _, pools in _pools.clusters(repo):
        for part in (part for pool in pools for part in _pools.parts(pool) if not part.is_other):
            if part.ends and not all(any(end in network for network in networks) for end in part.ends):
                found = f"{part.said} is not covered by what is advertised: {said}"
                yield Violation(part.place, str(part.pool), found, "a route that covers the pool")
    for vip in sorted(vips(repo)):
        if not any(vip in network for network in networks):
            found = f"the VIP of the API, {vip}, is not covered by what is advertised: {said}"
            yield Violation(
                advertised[0].place, f"route {advertised[0].said}", found, "a route that covers the VIP"
            )


def routes(repo: Repository) -> Iterator[Route]:
    """The routes that machines advertise."""
    for place, said in _written(repo):
        yield from (
            Route(each, place, _network(each)) for each in said.split(",") if each and ":" not in each
        )


def _written(repo: Repository) -> Iterator[tuple[Place, str]]:
    for place, text in _words.everywhere(repo):
        yield from ((place, found) for found in ROUTES.findall(text))
    for document in repo.documents:
        for path, value in walk(document.body):
            if path and path[-1] in KEYS:
                given = _words.rows(value) or [value]
                yield from ((document.at(*path), str(each)) for each in given if re.match(r"\d", str(each)))


def _network(said: str) -> IPv4Network | None:
    try:
        return IPv4Network(said)
    except ValueError:
        return None


DECISION = Decision(
    slug="routes-cover-the-pools",
    optional=True,
    signs=r"(?i)advertise|TS_ROUTES|Pool\b",
    incident="tailscale-bad-cidr",
    reads=("yaml", "rendered", "hcl", "shell"),
    applies=lambda repo: "" if any(True for _ in routes(repo)) else "no route is advertised from here",
    check=check,
)
