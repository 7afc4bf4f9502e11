"""Steps that check that the VPS forwards TLS to the cluster by SNI without terminating it.

The VPS also hosts some websites itself (`own_sites`), which it must not forward. The steps compare what a public
client receives from the VPS with what the workstation receives directly from the ingress VIP.
"""

from collections.abc import Iterator
from dataclasses import dataclass
from datetime import UTC, datetime, timedelta

from pytest_bdd import given, parsers, scenarios, then, when

from clusterspec.core.findings.blame import blaming
from clusterspec.core.findings.ref import Ref
from clusterspec.journeys import subjects
from clusterspec.journeys.messages import describe_mismatch, format_value
from clusterspec.journeys.rules.networking import (
    IDLE_CONNECTION_LOST,
    VPS_CERTIFICATE_NOT_VALID,
    VPS_CHAIN_DIFFERS,
    VPS_DOES_NOT_ANSWER_ITSELF,
)
from clusterspec.journeys.rules.shared import UNEXPECTED_ANSWER
from clusterspec.journeys.shared.certificates import PORT, HandshakesByHost, collect_handshakes
from clusterspec.journeys.shared.record import Recorder, require_any
from clusterspec.journeys.shared.websites import (
    MakeWebsites,
    ScratchWebsite,
    Websites,
    identify_responder,
    is_same_response,
    request_at,
)
from clusterspec.journeys.wiring import Wait
from clusterspec.probes.outcomes import NetworkFailure, Reset, TlsFailed, Truncated
from clusterspec.probes.pki import tls
from clusterspec.probes.pki.tls import Handshake
from clusterspec.probes.vantage import Vantage
from clusterspec.probes.waiting import Timeouts
from clusterspec.probes.web import sessions
from clusterspec.probes.web.http import Response
from clusterspec.probes.web.sessions import Session
from clusterspec.target.inventory import Acme, Inventory

scenarios("networking/vps_proxy.feature")

_UNKNOWN_SNI = "unknown.example"
IDLE_MARGIN_SECONDS = 5.0
"""Seconds added to the idle period to get the timeout of the idle connection check."""
Chains = dict[str, "tuple[str, ...] | str"]
"""For each host, the SHA-256 fingerprints of its certificate chain (leaf first), or an error message."""


@dataclass(frozen=True, slots=True)
class Handshakes:
    """The results of the same TLS handshake at the VPS and at the ingress VIP. `sni` is None if none was sent."""

    sni: str | None
    vps: Handshake | NetworkFailure
    ingress: Handshake | NetworkFailure

    @property
    def forwarded(self) -> bool:
        """Whether the VPS forwarded the connection, so that the client received a cluster certificate.

        Each ingress pod generates its own default certificate, so the issuer is compared as well.
        """
        if not isinstance(self.vps, Handshake) or not isinstance(self.ingress, Handshake):
            return False
        is_default_certificate = self.vps.issuer == self.ingress.issuer and not (
            self.sni and self.vps.covers(self.sni)
        )
        return is_default_certificate or self.vps.fingerprints == self.ingress.fingerprints

    def __str__(self) -> str:
        return f"SNI {self.sni or 'omitted'}: the VPS presents {self.vps}; the ingress VIP presents {self.ingress}"


def _extract_chains(handshakes: HandshakesByHost) -> Chains:
    return {
        host: handshake.fingerprints if isinstance(handshake, Handshake) else str(handshake)
        for host, handshake in handshakes.items()
    }


@then("the VPS and the ingress VIP present identical certificate chains")
def chains_are_the_same(
    internet: Vantage,
    workstation: Vantage,
    inventory: Inventory,
    websites: Websites,
    acme: Acme,
    record: Recorder,
) -> None:
    ingress_chains, vps_chains = (
        record(
            f"the chains at {name}",
            _extract_chains(collect_handshakes(vantage, address, websites.hosts, acme.chosen.roots)),
            vantage,
        )
        for name, vantage, address in (
            ("the ingress VIP", workstation, str(inventory.vips.ingress)),
            ("the VPS", internet, inventory.address_of("vps")),
        )
    )
    # Two equal failures must not count as identical chains.
    mismatches = {
        host: chain
        for host, chain in vps_chains.items()
        if isinstance(chain, str) or chain != ingress_chains[host]
    }
    with blaming(VPS_CHAIN_DIFFERS, subjects.first_name_ref("Host", mismatches)):
        assert mismatches == {}, (
            f"the VPS does not present the ingress VIP's certificate chain: {format_value(mismatches)}"
        )


@when(parsers.parse("a public client connects to the VPS with {sni}"), target_fixture="handshakes")
def connect_to_vps(
    internet: Vantage, workstation: Vantage, inventory: Inventory, record: Recorder, sni: str
) -> Handshakes:
    names = {"no SNI": None, "an unknown SNI": _UNKNOWN_SNI}
    name = names[sni] if sni in names else inventory.own_site  # noqa: SIM401 - own_site is read only then
    return record(sni, _collect_handshakes(internet, workstation, inventory, name), internet)


def _collect_handshakes(
    internet: Vantage, workstation: Vantage, inventory: Inventory, sni: str | None
) -> Handshakes:
    return Handshakes(
        sni,
        tls.handshake(internet, inventory.address_of("vps"), PORT, sni),
        tls.handshake(workstation, str(inventory.vips.ingress), PORT, sni),
    )


@then("the VPS does not forward it to the cluster")
def not_forwarded(handshakes: Handshakes) -> None:
    # A rejected handshake still shows that the VPS responded; a timeout does not.
    with blaming(VPS_DOES_NOT_ANSWER_ITSELF, Ref("VPS", "", "")):
        assert isinstance(handshakes.vps, Handshake | TlsFailed | Reset | Truncated), str(handshakes)
        assert isinstance(handshakes.ingress, Handshake), str(handshakes)
        assert not handshakes.forwarded, f"the VPS forwarded the connection to the cluster; {handshakes}"


@then("the VPS presents certificates for its own websites, and the cluster does not")
def own_sites_are_served(
    internet: Vantage, workstation: Vantage, inventory: Inventory, record: Recorder
) -> None:
    endpoints = {
        "the VPS": (internet, inventory.address_of("vps")),
        "the ingress VIP": (workstation, str(inventory.vips.ingress)),
    }
    served_sites = {
        name: _list_served_sites(vantage, address, name, inventory, record)
        for name, (vantage, address) in endpoints.items()
    }
    with blaming(VPS_DOES_NOT_ANSWER_ITSELF, subjects.host_ref(inventory.address_of("vps"))):
        assert served_sites == (expected := {"the VPS": inventory.vps.own_sites, "the ingress VIP": ()}), (
            describe_mismatch("certificates presented for the VPS's own websites", served_sites, expected)
        )


def _list_served_sites(
    vantage: Vantage, address: str, name: str, inventory: Inventory, record: Recorder
) -> tuple[str, ...]:
    """Return the websites of the VPS for which an address presents a certificate."""
    sites = inventory.vps.own_sites
    handshakes = record(
        f"the websites of the VPS at {name}", collect_handshakes(vantage, address, sites, None), vantage
    )
    return tuple(
        host
        for host, handshake in handshakes.items()
        if isinstance(handshake, Handshake) and handshake.covers(host)
    )


@then("the VPS' own websites have certificates that are valid for the number of days in the inventory")
def own_certificates_are_valid(internet: Vantage, inventory: Inventory, acme: Acme, record: Recorder) -> None:
    handshakes = collect_handshakes(
        internet, inventory.address_of("vps"), require_any("own website", inventory.vps.own_sites), None
    )
    expiring = _find_expiring(record("the VPS' own certificates", handshakes, internet), acme.days_left)
    with blaming(VPS_CERTIFICATE_NOT_VALID, subjects.first_name_ref("Host", expiring)):
        assert expiring == {}, (
            f"certificates on the VPS are missing or expire within {acme.days_left} days: {format_value(expiring)}"
        )


def _find_expiring(handshakes: HandshakesByHost, days: int) -> dict[str, str]:
    """Describe the handshake of each host whose certificate is missing or expires within `days` days."""
    until = datetime.now(UTC) + timedelta(days=days)
    return {
        host: str(handshake)
        for host, handshake in handshakes.items()
        if not isinstance(handshake, Handshake) or handshake.not_after < until
    }


@when(
    parsers.parse("a public client keeps a connection to the test website idle for {seconds:d} seconds"),
    target_fixture="session",
)
def connection_is_idle(
    holds: Wait, internet: Vantage, inventory: Inventory, acme: Acme, seconds: int
) -> Iterator[Session]:
    with sessions.open_session(internet, inventory.host_of("test-app"), acme.chosen.roots) as connection:
        with blaming(UNEXPECTED_ANSWER, subjects.host_ref(inventory.host_of("test-app"))):
            assert isinstance(connection, Session), f"the connection to the test website failed: {connection}"
        with blaming(IDLE_CONNECTION_LOST, subjects.host_ref(inventory.host_of("test-app"))):
            holds(
                connection.idle,
                lambda connection: not connection.closed,
                expected=f"the connection stays open for {seconds} s",
                timeouts=Timeouts(within=seconds + IDLE_MARGIN_SECONDS, every=1.0, hold=seconds),
                vantage=internet.name,
            )
        yield connection


@then("the test website answers on the same connection")
def website_answers_again(session: Session, internet: Vantage, record: Recorder) -> None:
    status = record("the status of the answer", session.status(), internet)
    with blaming(IDLE_CONNECTION_LOST, subjects.host_ref(session.host)):
        assert isinstance(status, int), f"the request on the idle connection failed: {status}"


@given("a new website answers plain HTTP at the ingress VIP", target_fixture="website")
def website_at_the_ingress(
    make_website: MakeWebsites, eventually: Wait, workstation: Vantage, inventory: Inventory
) -> ScratchWebsite:
    site = make_website("plain")
    with blaming(UNEXPECTED_ANSWER, subjects.host_ref(site.host)):
        eventually(
            lambda: identify_responder(request_at(workstation, str(inventory.vips.ingress), site.host)),
            site.served_by,
            expected=f"http://{site.host} responds at the ingress VIP",
            timeouts="website_answers",
            vantage=workstation.name,
        )
    return site


@when("a public client requests it over HTTP at the VPS", target_fixture="answer")
def request_over_http(
    internet: Vantage, inventory: Inventory, website: ScratchWebsite, record: Recorder
) -> Response | NetworkFailure:
    return record(
        "the VPS' answer", request_at(internet, inventory.address_of("vps"), website.host), internet
    )


@then("the VPS answers, and its response differs from the response of the ingress VIP")
def vps_answers_itself(
    answer: Response | NetworkFailure,
    workstation: Vantage,
    inventory: Inventory,
    website: ScratchWebsite,
    unknown_host: str,
    record: Recorder,
) -> None:
    with blaming(VPS_DOES_NOT_ANSWER_ITSELF, subjects.host_ref(inventory.address_of("vps"))):
        assert isinstance(answer, Response), f"the HTTP request to the VPS failed: {answer}"
        # A proxy may replace the Host header: the ingress controller then answers as for an unknown host.
        ingress_responses = record(
            "the ingress VIP's answers",
            {
                host: request_at(workstation, str(inventory.vips.ingress), host)
                for host in (website.host, unknown_host)
            },
            workstation,
        )
        assert (
            hosts := [
                host
                for host, response in ingress_responses.items()
                if not isinstance(response, Response) or is_same_response(answer, response)
            ]
        ) == [], (
            f"the ingress VIP gives no response, or the same response as the VPS, for {format_value(hosts)}"
        )
