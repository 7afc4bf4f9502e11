"""New host names resolve at once."""

from __future__ import annotations

from pytest_bdd import parsers, scenarios, then

from clusterspec.findings.blame import blaming
from clusterspec.findings.ref import Ref
from clusterspec.inventory import Planned
from clusterspec.probes.nameservers import dns
from clusterspec.probes.nameservers.powerdns import API_PORT
from clusterspec.probes.network import tcp
from clusterspec.probes.network.tcp import Connected
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.vantage import Vantage
from clusterspec.steps.planned.rules import NOT_YET_BUILT
from clusterspec.steps.vocabulary.names import Names, given_only
from clusterspec.steps.vocabulary.record import Recorder
from clusterspec.steps.vocabulary.rules import UNEXPECTED_DNS_ANSWER
from clusterspec.steps.wiring import At

scenarios("planned/dns_propagation.feature")


@then("from a pod the API of the VPS' name server is reachable at its tailnet address")
def vps_accepts_updates(pod_on: At, inventory: Planned, record: Recorder) -> None:
    pod, address = pod_on(inventory.workers[0].name), inventory.address_of("vps", "tailnet_address")
    outcome = record("the API of the VPS' name server", tcp.connect(pod, address, API_PORT, timeout=3.0), pod)
    with blaming(NOT_YET_BUILT, Ref("Host", "", address)):
        assert isinstance(outcome, Connected), str(outcome)


@then("from the public internet the parent zone has the test website's address")
def parent_zone_has_the_address(
    internet: Vantage, inventory: Planned, names: Names, record: Recorder
) -> None:
    server, host = _parent(inventory), inventory.services["test-app"].host or names.domain
    answer = record(
        f"{host} at the parent zone", dns.query(internet, server, host, "A", recurse=False), internet
    )
    with blaming(UNEXPECTED_DNS_ANSWER, Ref("Host", "", host)):
        assert given_only(answer, names.vps), str(answer)


@then(parsers.parse("the SOA at the VPS has a refresh of {least:d} to {most:d} minutes"))
def refresh_is_short(names: Names, record: Recorder, least: int, most: int) -> None:
    found = record("the SOA at the VPS", names.soa(names.at_vps), names.internet)
    with blaming(NOT_YET_BUILT, names.zone):
        assert least * 60 <= found.refresh <= most * 60, str(found)


def _parent(inventory: Planned) -> str:
    """Return the address of a name server of the parent zone."""
    if inventory.dns.parent_server is None:
        raise CannotObserve(
            "the parent zone", "the public internet", "the inventory has no name server of it"
        )
    return str(inventory.dns.parent_server)
