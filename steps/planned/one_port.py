"""Steps that check that the VPS serves Headscale and the cluster's websites on port 443 only, routed by SNI."""

from collections.abc import Iterable
from http import HTTPStatus

from pytest_bdd import given, scenarios, then

from clusterspec.core.findings.blame import blaming
from clusterspec.core.findings.ref import Ref
from clusterspec.journeys.rules.planned import NOT_YET_BUILT
from clusterspec.journeys.rules.shared import UNEXPECTED_ANSWER
from clusterspec.journeys.shared.certificates import PORT
from clusterspec.journeys.shared.record import Recorder
from clusterspec.journeys.shared.websites import request_https
from clusterspec.probes.network import listening
from clusterspec.probes.network.pinned import Pinned
from clusterspec.probes.pki import tls
from clusterspec.probes.pki.tls import Handshake
from clusterspec.probes.vantage import Vantage
from clusterspec.probes.web import http
from clusterspec.probes.web.http import Response
from clusterspec.target.inventory import Acme, Inventory

scenarios("planned/one_port.feature")

_PUBLIC_KEY_PATH = "/key?v=106"
"""The path that a Tailscale client requests first. The number is the client's capability version."""


@given("the VPS runs Headscale")
def runs_headscale(vps: Vantage, record: Recorder) -> None:
    with blaming(NOT_YET_BUILT, Ref("VPS", "", "")):
        assert record("Headscale runs", "headscale" in listening.list_running_programs(vps), vps), (
            "Headscale is not running on the VPS"
        )


@then("Headscale answers on port 443 of the VPS, at one of the VPS' own hostnames")
def headscale_answers(internet: Vantage, inventory: Inventory, record: Recorder) -> None:
    address = inventory.address_of("vps")
    responses = record(
        f"{_PUBLIC_KEY_PATH} of each name",
        _request_keys(internet, address, inventory.vps.own_sites),
        internet,
    )
    with blaming(NOT_YET_BUILT, Ref("Host", "", address)):
        assert any(
            isinstance(outcome, Response) and '"publicKey":"mkey:' in outcome.text
            for outcome in responses.values()
        ), f"none of {', '.join(responses)} returns the public key of a Headscale control server"


def _request_keys(internet: Vantage, address: str, sites: Iterable[str]) -> dict[str, object]:
    # Skip TLS verification: no secret is sent, and other scenarios check the certificates.
    return {
        site: http.get(Pinned(internet, address), f"https://{site}{_PUBLIC_KEY_PATH}", verify=False)
        for site in sites
    }


@then("the test website answers the public internet on the same port")
def website_answers(internet: Vantage, inventory: Inventory, acme: Acme, record: Recorder) -> None:
    host, at_vps = inventory.host_of("test-app"), Pinned(internet, inventory.address_of("vps"))
    answer = record(f"https://{host}", request_https(at_vps, host, acme.chosen.roots), internet)
    with blaming(UNEXPECTED_ANSWER, Ref("Host", "", host)):
        assert isinstance(answer, Response) and answer.status == HTTPStatus.OK, (  # noqa: PT018 - one check
            f"the request for the test website ended with {answer}; expected HTTP 200"
        )


@then("no other port of the VPS offers TLS to the public internet")
def one_tls_port(vps: Vantage, internet: Vantage, inventory: Inventory, record: Recorder) -> None:
    handshakes = _try_other_ports(
        internet, inventory, record("the listening ports", listening.ports(vps), vps)
    )
    tls_endpoints = [
        endpoint
        for endpoint, outcome in record("the handshakes", handshakes, internet).items()
        if isinstance(outcome, Handshake)
    ]
    with blaming(NOT_YET_BUILT, Ref("Host", "", inventory.address_of("vps"))):
        assert not tls_endpoints, f"TLS is offered at {', '.join(tls_endpoints)}"


def _try_other_ports(internet: Vantage, inventory: Inventory, ports: Iterable[int]) -> dict[str, object]:
    address = inventory.address_of("vps")
    endpoints = ((port, site) for port in ports if port != PORT for site in inventory.vps.own_sites)
    return {
        f"{site}:{port}": tls.handshake(internet, address, port, site, timeout=3.0)
        for port, site in endpoints
    }
