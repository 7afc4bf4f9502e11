"""Visit the cluster's websites anonymously, and find out where each one's login leads."""

from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass
from typing import NoReturn
from urllib.parse import urlsplit

import pytest

from clusterspec.check.health.ingress import hosts as published
from clusterspec.check.websites.entrances import list_start_urls
from clusterspec.check.websites.visitor import WebsiteClient
from clusterspec.core.findings.ref import Ref
from clusterspec.journeys.shared.record import Recorder
from clusterspec.journeys.wiring import StopAsUnsupported
from clusterspec.probes.kubernetes import Api
from clusterspec.probes.oidc.entrances import Entrance, Stranger
from clusterspec.probes.oidc.walk import host_of
from clusterspec.probes.outcomes import CannotObserve, NetworkFailure
from clusterspec.probes.together import map_concurrently
from clusterspec.probes.web import routes
from clusterspec.target.inventory import Inventory, ParsedInventory, signin
from clusterspec.target.inventory.views import to_plain_inventory

MAX_CONCURRENT_VISITS = 8
"""The maximum number of websites requested concurrently. Most of them redirect to the same provider."""


@dataclass(frozen=True, slots=True)
class Website:
    """The result of visiting one website anonymously.

    Attributes:
        entrance: The response and the login that the visit led to.
        stranger: The anonymous client that made the visit.
        object: The object that findings refer to, normally the website's Ingress or route.
        promised: Whether the inventory requires a login for this website in `sign_in.websites`.

    """

    entrance: Entrance
    stranger: Stranger
    object: Ref
    promised: bool = False

    @property
    def is_broken(self) -> bool:
        """Whether a required or offered login fails. Another feature checks failures of other pages."""
        return self.entrance.outage is not None and (self.promised or self.entrance.dead_end is not None)


@dataclass(frozen=True, slots=True)
class Logins:
    """The results of visiting all websites, one for each URL.

    `stranger` is the anonymous client for requests that do not belong to a particular website.
    """

    websites: Sequence[Website]
    stranger: Stranger
    inventory: ParsedInventory
    unsupported: StopAsUnsupported

    @property
    def issuer(self) -> str:
        """The issuer that the inventory names; "" without one."""
        return signin.issuer_of(self.inventory.sign_in, self.inventory.identity)

    @property
    def provider(self) -> str:
        """The host of the login form that the inventory names; "" without one."""
        return signin.provider_of(self.inventory.sign_in, self.inventory.identity)

    @property
    def clients(self) -> list[Website]:
        """One representative website per OIDC client or login portal, limited to providers that may be contacted."""
        by_client: dict[tuple[str, ...], Website] = {}
        for website in self.websites:
            entrance, request = website.entrance, website.entrance.request
            if entrance.login and website.stranger.may_ask(entrance.provider):
                client = (request.client_id, request.redirect_uri) if request else ()
                by_client.setdefault((entrance.provider, *client), website)
        return list(by_client.values())

    @property
    def is_reached(self) -> bool:
        """Whether any website responded.

        If none did, the client may be in another network, or the websites may lack TLS.
        """
        return not all(isinstance(website.entrance.answer, NetworkFailure) for website in self.websites)

    def end_without_logins(self, reason: str) -> NoReturn:
        """End a scenario that has no login to check: as unknown if a login is broken, otherwise as unsupported."""
        for website in self.websites:
            if website.is_broken:
                raise CannotObserve("a login", website.stranger.vantage.name, str(website.entrance))
        self.unsupported(reason if self.is_reached else "no published host responds over HTTPS")


FollowLogins = Callable[[], Logins]


@pytest.fixture
def follow_logins(
    inventory: Inventory,
    api: Api,
    website_visitor: WebsiteClient,
    record: Recorder,
    unsupported: StopAsUnsupported,
) -> FollowLogins:
    """Return a function that follows the logins of all published hosts and of the URLs in the inventory."""

    def follow() -> Logins:
        plain_inventory = to_plain_inventory(inventory)
        hosts = published.find_hosts_in_objects(routes.list_routing_objects(api))
        required_urls = plain_inventory.sign_in.websites if plain_inventory.sign_in else ()
        login_urls = [party.login_start for party in plain_inventory.relying_parties.values()]
        urls = list(dict.fromkeys((*required_urls, *list_start_urls(hosts), *login_urls)))
        provider = signin.provider_of(plain_inventory.sign_in, plain_inventory.identity)
        allowed_hosts = (*hosts, provider, *map(host_of, urls))
        public_client, workstation_client = _create_anonymous_clients(website_visitor, allowed_hosts)

        def visit(url: str) -> Website:
            host = published.find_host(hosts, host_of(url))
            path = host.path_for(urlsplit(url).path or "/") if host else None
            client = workstation_client if host and host.internal else public_client
            entrance = client.entrance(url)
            is_unreachable = isinstance(entrance.answer, NetworkFailure) and not entrance.login
            # Retry from the workstation, because the website may be reachable only on the internal network.
            if is_unreachable and client != workstation_client:
                client, entrance = workstation_client, workstation_client.entrance(url)
            subject = path.route if path else Ref("Website", "", host_of(url))
            return Website(entrance, client, subject, promised=url in required_urls)

        websites = list(map_concurrently(visit, urls, most=MAX_CONCURRENT_VISITS).values())
        _record_visits(websites, website_visitor, record)
        return Logins(websites, public_client, plain_inventory, unsupported)

    return follow


def _record_visits(websites: Sequence[Website], visitor: WebsiteClient, record: Recorder) -> None:
    by_vantage: dict[str, list[str]] = {}
    for website in websites:
        by_vantage.setdefault(website.stranger.vantage.name, []).append(str(website.entrance))
    note = " instead of the public internet" if visitor.internet is None else ""
    for vantage_name, descriptions in by_vantage.items():
        record("where each login leads", descriptions, f"{vantage_name}{note}")


def _create_anonymous_clients(visitor: WebsiteClient, hosts: Iterable[str]) -> tuple[Stranger, Stranger]:
    """Return anonymous clients for the internet and the workstation. The first falls back to the workstation."""
    allowed_hosts = frozenset(filter(None, hosts))
    return (
        Stranger(visitor.internet or visitor.workstation, visitor.roots, allowed_hosts),
        Stranger(visitor.workstation, visitor.roots, allowed_hosts),
    )
