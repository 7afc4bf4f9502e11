"""Steps that check that the VPS reaches the VIPs through the tailnet, and the API VIP is not public.

A route uses the tailnet if its source address is the VPS's Tailscale address.
"""

from collections.abc import Mapping, Sequence

from pytest_bdd import parsers, scenarios, then

from clusterspec.core.findings.blame import blaming
from clusterspec.core.findings.ref import Ref
from clusterspec.core.kube.ports import API_PORT
from clusterspec.journeys import subjects
from clusterspec.journeys.messages import describe_mismatch, format_value
from clusterspec.journeys.rules.networking import API_VIP_PUBLIC, VPS_NOT_REACHED, VPS_ROUTE_DIFFERS
from clusterspec.journeys.shared.node_addresses import AddressOf
from clusterspec.journeys.shared.record import Recorder
from clusterspec.probes import kubernetes
from clusterspec.probes.kubernetes import Api
from clusterspec.probes.network import routes, tcp
from clusterspec.probes.network.routes import NetworkPath
from clusterspec.probes.network.tcp import Connected
from clusterspec.probes.outcomes import Refused, TimedOut, Unreachable
from clusterspec.probes.vantage import Vantage
from clusterspec.target.inventory import Inventory

scenarios("networking/routes.feature")

SSH_PORT = 22
_VPS = Ref("VPS", "", "")


@then("the VPS's routes to all MetalLB pools use the tailnet")
def pool_routes_use_tailnet(api: Api, vps: Vantage, inventory: Inventory, record: Recorder) -> None:
    pools = record("MetalLB's pools", kubernetes.address_pools(api))
    sources = _read_source_addresses(
        vps, sorted({str(address) for pool in pools for bounds in pool.ranges for address in bounds}), record
    )
    with blaming(VPS_ROUTE_DIFFERS, _VPS):
        assert {*sources.values()} == {inventory.address_of("vps", "tailnet_address")}, (
            "the VPS's routes do not all use its tailnet address; source address by destination: "
            f"{format_value(sources)}"
        )


def _read_source_addresses(vps: Vantage, addresses: Sequence[str], record: Recorder) -> Mapping[str, str]:
    """Return the source address of the VPS' packets to each address, or why it has no route."""
    paths = record("the routes", {address: routes.get_route(vps, address) for address in addresses}, vps)
    return {
        destination: route.source if isinstance(route, NetworkPath) else str(route)
        for destination, route in paths.items()
    }


@then("the VPS's routes to all VIPs use the tailnet")
def vip_routes_use_tailnet(vps: Vantage, inventory: Inventory, record: Recorder) -> None:
    vips = [str(vip) for vip in (inventory.vips.api, inventory.vips.ingress, inventory.vips.dns)]
    with blaming(VPS_ROUTE_DIFFERS, _VPS):
        sources = _read_source_addresses(vps, vips, record)
        assert sources == (expected := dict.fromkeys(vips, inventory.address_of("vps", "tailnet_address"))), (
            describe_mismatch("the source addresses of the VPS's routes, by VIP", sources, expected)
        )


@then("its route to the public internet does not")
def internet_route_is_direct(vps: Vantage, address_of: AddressOf, record: Recorder) -> None:
    route = record("the route to the public internet", routes.get_route(vps, address_of("internet")), vps)
    with blaming(VPS_ROUTE_DIFFERS, _VPS):
        assert isinstance(route, NetworkPath), f"the VPS has no route to the internet: {route}"
        assert route.source == (expected := address_of("vps")), (
            f"the VPS's route to the internet has source address {format_value(route.source)}; expected "
            f"{format_value(expected)}"
        )


@then("the public internet reaches the VPS")
def internet_reaches_vps(internet: Vantage, address_of: AddressOf, record: Recorder) -> None:
    outcome = record("a connection to the VPS", tcp.connect(internet, address_of("vps"), SSH_PORT), internet)
    # A refused connection proves the same: only the VPS can have sent the RST.
    with blaming(VPS_NOT_REACHED, subjects.host_ref(address_of("vps"))):
        assert isinstance(outcome, Connected | Refused), (
            f"the connection from the internet to the VPS failed: {outcome}"
        )


@then("it does not reach the API VIP")
def internet_does_not_reach_vip(internet: Vantage, inventory: Inventory, record: Recorder) -> None:
    outcome = record(
        "a connection to the API VIP", tcp.connect(internet, str(inventory.vips.api), API_PORT), internet
    )
    with blaming(API_VIP_PUBLIC, subjects.host_ref(inventory.vips.api)):
        assert isinstance(outcome, TimedOut | Unreachable), (
            f"a connection from the internet reached the API VIP: {outcome}"
        )


@then(parsers.parse("the VPS's route to the API VIP has MTU {size:d}"))
def route_has_mtu(vps: Vantage, inventory: Inventory, record: Recorder, size: int) -> None:
    route = record("the route to the API VIP", routes.get_route(vps, str(inventory.vips.api)), vps)
    with blaming(VPS_ROUTE_DIFFERS, _VPS):
        assert isinstance(route, NetworkPath), f"the VPS has no route to the API VIP: {route}"
        assert route.mtu == size, (
            f"the route to the API VIP has an MTU of {route.mtu} bytes, not {size} bytes"
        )
