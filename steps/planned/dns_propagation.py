"""Steps that check how quickly the hostname of a new Ingress resolves on the public internet.

The scenarios cover three ways to speed this up: writing records directly to the name server on the VPS, writing
them to a hosted DNS provider, and shortening the zone's SOA refresh interval.
"""

from collections.abc import Callable
from dataclasses import dataclass

import pytest
from pytest_bdd import given, parsers, scenarios, then, when

from clusterspec.core.findings.blame import blaming
from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.core.text import format_duration
from clusterspec.journeys.rules.planned import NOT_YET_BUILT
from clusterspec.journeys.rules.shared import UNEXPECTED_DNS_ANSWER
from clusterspec.journeys.shared.names import TimeoutsByName, has_only_address
from clusterspec.journeys.shared.record import Recorder, nothing_found
from clusterspec.journeys.wiring import Scratch, Wait
from clusterspec.probes.nameservers import dns, serials
from clusterspec.probes.nameservers.powerdns import API_PORT
from clusterspec.probes.network import tcp
from clusterspec.probes.network.tcp import Connected
from clusterspec.probes.vantage import Vantage
from clusterspec.probes.waiting import Timeouts
from clusterspec.target.inventory import Inventory

scenarios("planned/dns_propagation.feature")


@dataclass(frozen=True, slots=True)
class NewHostname:
    """The hostname of a new Ingress.

    `server` is the zone's public name server, and `refresh` is how many seconds that server may lag behind.
    """

    host: str
    zone: str
    server: str
    refresh: float = 0.0


CreateHostname = Callable[[str, str, float], NewHostname]


@pytest.fixture
def create_name(scratch: Scratch, inventory: Inventory) -> CreateHostname:
    """Return a function that creates an Ingress with a unique host: ``create_name(zone, server, refresh)``."""

    def create(zone: str, server: str, refresh: float) -> NewHostname:
        host = f"new-{scratch.host_label}.{zone}"
        scratch.apply("names.yaml", name="new", class_name=inventory.ingress.class_name, hosts=[host])
        return NewHostname(host, zone, server, refresh)

    return create


@given("the public internet does not reach the API of the VPS' name server")
def api_is_private(internet: Vantage, inventory: Inventory, record: Recorder) -> None:
    address = inventory.address_of("vps")
    outcome = record("the API of the VPS' name server", tcp.connect(internet, address, API_PORT), internet)
    with blaming(NOT_YET_BUILT, Ref("Host", "", address)):
        assert not isinstance(outcome, Connected), (
            f"the name server's API is reachable from the internet: {outcome}"
        )


@when("an Ingress is created in the zone that is updated directly at the VPS", target_fixture="new_name")
def name_at_vps(create_name: CreateHostname, inventory: Inventory) -> NewHostname:
    return create_name(str(inventory.dns.direct_zone), inventory.address_of("vps"), 0.0)


@when(
    "an Ingress is created in the zone that is hosted at the parent's DNS provider", target_fixture="new_name"
)
def name_at_provider(create_name: CreateHostname, inventory: Inventory) -> NewHostname:
    return create_name(str(inventory.dns.hosted_zone), str(inventory.dns.parent_server), 0.0)


@when(
    parsers.parse("an Ingress is created in a zone that the VPS refreshes within {most:d} minutes"),
    target_fixture="new_name",
)
def name_by_refresh(
    create_name: CreateHostname, internet: Vantage, inventory: Inventory, record: Recorder, most: int
) -> NewHostname:
    """Create the Ingress after checking that the zone's refresh interval is at most `most` minutes."""
    zone, vps = str(inventory.dns.short_refresh_zone), inventory.address_of("vps")
    return create_name(zone, vps, _require_short_refresh(internet, vps, zone, record, most * 60))


def _require_short_refresh(
    internet: Vantage, vps: str, zone: str, record: Recorder, max_seconds: int
) -> float:
    """Return the zone's SOA refresh interval at the VPS, and fail if it exceeds the limit."""
    answer = record(
        f"the SOA of {zone} at the VPS", dns.query(internet, vps, zone, "SOA", recurse=False), internet
    )
    soa = serials.extract_soa(answer)
    with blaming(NOT_YET_BUILT, Ref("Zone", "", zone)):
        assert soa is not None, f"the VPS returned no SOA record for the zone: {answer}"
        assert soa.refresh <= max_seconds, (
            f"the zone's refresh interval is {format_duration(soa.refresh)}; the limit is "
            f"{format_duration(max_seconds)}"
        )
    return soa.refresh


@then("a public resolver returns the VPS' address for its hostname in time")
def name_is_public(
    eventually: Wait, internet: Vantage, inventory: Inventory, timeouts: TimeoutsByName, new_name: NewHostname
) -> None:
    vps, lag = (
        inventory.address_of("vps"),
        new_name.refresh and new_name.refresh + timeouts["zone_transfer"].within,
    )
    eventually(
        lambda: _check_propagation(internet, str(inventory.node.resolvers[0]), new_name, vps),
        nothing_found,
        expected=f"the zone's name server and a public resolver both resolve {new_name.host} to the VPS",
        timeouts=Timeouts(within=timeouts["record_written"].within + lag, every=1.0),
        vantage=internet.name,
    )


def _check_propagation(
    internet: Vantage, resolver: str, name: NewHostname, address: str
) -> tuple[Finding, ...]:
    """Return a finding if the host does not resolve. Query the resolver last, since it would cache NXDOMAIN."""
    for server, recurse in ((name.server, False), (resolver, True)):
        answer = dns.query(internet, server, name.host, "A", recurse=recurse)
        if not has_only_address(answer, address):
            message = f"{server} returned an unexpected DNS response for {name.host}: {answer}"
            return (Finding.of(UNEXPECTED_DNS_ANSWER, Ref("Zone", "", name.zone), message),)
    return ()
