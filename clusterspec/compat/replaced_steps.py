"""Backward compatibility: steps that the built-in features have replaced with library steps."""

# ruff: noqa: D103, S101 - steps assert, and their text describes them

from pytest_bdd import parsers, then

from clusterspec.findings.blame import blaming
from clusterspec.inventory import Planned
from clusterspec.kube.ports import API_PORT
from clusterspec.probes.nameservers import powerdns
from clusterspec.probes.nameservers.dns import PORT as DNS_PORT
from clusterspec.probes.network import tcp
from clusterspec.probes.network.tcp import Connected
from clusterspec.probes.outcomes import Refused, TimedOut, Unreachable
from clusterspec.probes.vantage import Vantage
from clusterspec.steps.dns.rules import NAME_SERVER_ACCESS_DIFFERS
from clusterspec.steps.networking.rules import INGRESS_VIP_NOT_REACHED, VIP_NOT_REACHED
from clusterspec.steps.vocabulary import subjects
from clusterspec.steps.vocabulary.messages import format_value
from clusterspec.steps.vocabulary.name_rules import ZONE_NOT_SERVED
from clusterspec.steps.vocabulary.names import NameServers
from clusterspec.steps.vocabulary.record import Recorder
from clusterspec.steps.wiring import Target

PORTS = (80, 443)
# The inventory's name for each client machine (vantage point), keyed by the wording of the step.
VANTAGES = {"the operator's workstation": "workstation", "the VPS": "vps"}


@then("the DNS VIP accepts connections from the VPS on port 53, but not on the API's port")
def api_is_not_at_vip(vps: Vantage, names: NameServers, record: Recorder) -> None:
    connections = {port: tcp.connect(vps, names.primary, port) for port in (DNS_PORT, powerdns.API_PORT)}
    with blaming(ZONE_NOT_SERVED, subjects.host_ref(names.primary)):
        assert isinstance(record("connections to the DNS VIP", connections, vps)[DNS_PORT], Connected), (
            f"port {DNS_PORT}: {connections[DNS_PORT]}"
        )
    # If no Service exposes the port, the node refuses the connection, drops the packet or reports the VIP
    # unreachable.
    with blaming(NAME_SERVER_ACCESS_DIFFERS, subjects.host_ref(names.primary)):
        assert isinstance(connections[powerdns.API_PORT], Refused | TimedOut | Unreachable), (
            f"the API's port: {connections[powerdns.API_PORT]}"
        )


@then(parsers.parse("it accepts connections from {place} on ports 80 and 443"))
def vip_accepts_connections(target: Target, inventory: Planned, record: Recorder, place: str) -> None:
    vantage = target.vantages[VANTAGES[place]]
    connections = {port: tcp.connect(vantage, str(inventory.vips.ingress), port) for port in PORTS}
    with blaming(INGRESS_VIP_NOT_REACHED, subjects.host_ref(inventory.vips.ingress)):
        assert not [
            outcome
            for outcome in record("the ingress VIP", connections, vantage).values()
            if not isinstance(outcome, Connected)
        ], f"connections to the ingress VIP failed; results by port: {format_value(connections)}"


@then("the API VIP accepts its connection")
def vps_reaches_vip(vps: Vantage, inventory: Planned, record: Recorder) -> None:
    outcome = record("a connection to the API VIP", tcp.connect(vps, str(inventory.vips.api), API_PORT), vps)
    with blaming(VIP_NOT_REACHED, subjects.host_ref(inventory.vips.api)):
        assert isinstance(outcome, Connected), f"the connection from the VPS to the API VIP failed: {outcome}"
