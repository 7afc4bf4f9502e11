"""Steps that check that the Tailscale subnet route survives the loss of a router or the control server."""

import time
from dataclasses import dataclass

import pytest
from pytest_bdd import given, parsers, scenarios, then, when

from clusterspec.core.findings.blame import blaming
from clusterspec.core.findings.ref import Ref
from clusterspec.journeys.rules.networking import VIP_NOT_REACHED
from clusterspec.journeys.shared.fault_injection import ActiveFaults
from clusterspec.journeys.shared.power import switch_power
from clusterspec.journeys.shared.record import Recorder, nothing_found
from clusterspec.journeys.wiring import Power, Wait
from clusterspec.probes.tailnet.survey import Survey, TcpEndpoint
from clusterspec.probes.waiting import Timeouts
from clusterspec.target.inventory import Inventory, Node

scenarios("networking/tailnet_resilience.feature")

ROUTE_UNAPPROVED_FAULT, CONTROL_SERVER_STOPPED_FAULT = "route_not_approved", "control_server_stopped"
"""Names of faults in the fault catalogue."""
RECONNECT_TIMEOUTS = Timeouts(within=120.0, every=1.0, hold=2.0)
"""How long the tailnet may take to recover. A Tailscale client waits up to 30 s between connection attempts."""


@dataclass(frozen=True, slots=True)
class RouterLoss:
    """A subnet router that was powered off or lost its route approval. `at` is `time.monotonic()` at that moment."""

    router: Node
    at: float


@pytest.fixture
def serving_router(tailnet: Survey, inventory: Inventory, record: Recorder) -> Node:
    """The subnet router that currently carries the VPS's traffic."""
    peer = record("the serving router", tailnet.vps.status().router(tailnet.plan.route), tailnet.vps.vantage)
    routers = [node for node in inventory.controlplanes if peer and node.name == peer.name]
    with blaming(VIP_NOT_REACHED, Ref("TailnetRoute", "", str(tailnet.plan.route))):
        assert routers, f"the route is served by {peer or 'no node'}; expected a control-plane node"
    return routers[0]


@given("every machine is in the tailnet, and the VPS reaches all VIPs")
@then("every machine is in the tailnet again, and the VPS reaches all VIPs")
def tailnet_works(eventually: Wait, tailnet: Survey, vip_ports: tuple[TcpEndpoint, ...]) -> None:
    with blaming(VIP_NOT_REACHED, Ref("TailnetRoute", "", str(tailnet.plan.route))):
        eventually(
            lambda: tailnet.connections() or tailnet.holder() or tailnet.forwarding(vip_ports),
            nothing_found,
            expected="every machine is in the tailnet, and the VPS reaches all VIPs",
            timeouts=RECONNECT_TIMEOUTS,
            vantage=tailnet.vps.vantage.name,
        )


@when("the route approval of the active subnet router is withdrawn", target_fixture="loss")
def withdraw(breaking: ActiveFaults, serving_router: Node) -> RouterLoss:
    breaking.inject(ROUTE_UNAPPROVED_FAULT)
    return RouterLoss(serving_router, time.monotonic())


@when("the active subnet router is powered off", target_fixture="loss")
def router_off(power: Power, serving_router: Node) -> RouterLoss:
    switch_power(power, (serving_router,), "off")
    return RouterLoss(serving_router, time.monotonic())


@when("the router is powered on again")
def router_on(power: Power, loss: RouterLoss) -> None:
    switch_power(power, (loss.router,), "on")


@then("the VPS reaches a VIP through another router in time")
def route_fails_over(
    eventually: Wait,
    tailnet: Survey,
    inventory: Inventory,
    vip_ports: tuple[TcpEndpoint, ...],
    loss: RouterLoss,
    record: Recorder,
) -> None:
    eventually(
        lambda: tailnet.failover(loss.router.name, vip_ports),
        nothing_found,
        expected=f"the VPS reaches a VIP through a router other than {loss.router.name}",
        timeouts=Timeouts(within=inventory.tailnet.failover, every=0.5),
        vantage=tailnet.vps.vantage.name,
    )
    record("the seconds of the failover", round(time.monotonic() - loss.at, 1), tailnet.vps.vantage)


@when("the control server is stopped")
def stop_control(breaking: ActiveFaults) -> None:
    breaking.inject(CONTROL_SERVER_STOPPED_FAULT)


@then(parsers.parse("the VPS reaches all VIPs for {seconds:d} s"))
def traffic_goes_on(holds: Wait, tailnet: Survey, vip_ports: tuple[TcpEndpoint, ...], seconds: int) -> None:
    holds(
        lambda: tailnet.without_control(vip_ports),
        nothing_found,
        expected="the VPS reaches all VIPs",
        timeouts=Timeouts(within=2 * seconds, every=1.0, hold=seconds),
        vantage=tailnet.vps.vantage.name,
    )


@when("the control server is started again")
def start_control(breaking: ActiveFaults) -> None:
    breaking.revert()
