"""Finds the URLs of the cluster's websites at which an SSO login may start."""

from collections.abc import Collection, Mapping

from clusterspec.check.health import Ref
from clusterspec.check.health.ingress.hosts import Path, PublishedHost
from clusterspec.probes.oidc import offers
from clusterspec.probes.oidc.entrances import Entrance
from clusterspec.probes.oidc.walk import host_of

_MAX_PATHS = 3


def list_start_urls(hosts: Mapping[str, PublishedHost]) -> dict[str, Ref]:
    """Return the front page of each host and a few protected paths, each with its route."""
    return {
        f"https://{host.name}{path}": route
        for host in hosts.values()
        if not host.is_wildcard
        for path, route in list_start_paths(host).items()
    }


def list_provider_logins(entrances: Collection[Entrance], provider: str) -> list[Entrance]:
    """Return the first login URL of each host that uses the given identity provider.

    An authentication proxy that receives other hosts' OIDC callbacks is excluded, because it may have no application
    behind it.
    """
    using_provider = [entrance for entrance in entrances if entrance.provider == provider]
    callbacks = ((entrance.host, entrance.request) for entrance in using_provider)
    proxies = {
        host_of(request.redirect_uri)
        for host, request in callbacks
        if request and host_of(request.redirect_uri) != host
    }
    first_by_host: dict[str, Entrance] = {}
    for entrance in using_provider:
        is_page = not offers.rank_login_control("", entrance.url)
        if is_page and entrance.host not in proxies:
            first_by_host.setdefault(entrance.host, entrance)
    return list(first_by_host.values())


def list_start_paths(host: PublishedHost) -> dict[str, Ref]:
    """Return one host's front page and a few of its protected paths, each with its route."""

    def sort_key(path: Path) -> tuple[bool, int]:
        return bool(offers.rank_login_control("", path.sample)), len(path.sample)

    pages = sorted((path for path in host.served if path.sample and path.protocol != "grpc"), key=sort_key)
    route_by_path: dict[str, Ref] = {}
    for path in (*pages[:1], *(path for path in pages if path.logins)):
        route_by_path.setdefault(path.sample, path.route)
    return dict(list(route_by_path.items())[:_MAX_PATHS])
