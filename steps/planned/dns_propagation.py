"""New host names resolve at once."""

from __future__ import annotations

from pytest_bdd import parsers, scenarios, then

from clusterspec.findings.blame import blaming
from clusterspec.findings.ref import Ref
from clusterspec.inventory import Planned
from clusterspec.probes.kubernetes import Api
from clusterspec.probes.nameservers import dns, powerdns
from clusterspec.probes.nameservers.powerdns import API_PORT
from clusterspec.probes.network import tcp
from clusterspec.probes.network.tcp import Connected
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.vantage import Vantage
from clusterspec.probes.workloads.products import Running
from clusterspec.steps.planned.rules import NOT_YET_BUILT
from clusterspec.steps.vocabulary.names import Names, given_only
from clusterspec.steps.vocabulary.record import Recorder
from clusterspec.steps.vocabulary.rules import UNEXPECTED_DNS_ANSWER, ZONE_NOT_TRANSFERRED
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


@then("one of them is behind the DNS VIP")
def is_the_primary(api: Api, names: Names, record: Recorder, running: tuple[Running, ...]) -> None:
    pod = record("the pod behind the DNS VIP", powerdns.pod(api, running[0].namespace, names.primary))
    with blaming(NOT_YET_BUILT, Ref("Pod", pod.namespace, pod.name)):
        assert pod.name in {pod.name for pod in running}, str(pod)


@then("the VPS has the primary's serial")
def serials_agree(names: Names, record: Recorder) -> None:
    found = record("the serials", [names.soa(names.at_primary).serial, names.soa(names.at_vps).serial])
    with blaming(ZONE_NOT_TRANSFERRED, names.zone):
        assert found[0] == found[1]


def _parent(inventory: Planned) -> str:
    """Return the address of a name server of the parent zone."""
    if inventory.dns.parent_server is None:
        raise CannotObserve(
            "the parent zone", "the public internet", "the inventory has no name server of it"
        )
    return str(inventory.dns.parent_server)
