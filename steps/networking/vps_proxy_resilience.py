"""Steps that check that public websites recover after an ingress pod, a node or the tailnet route is lost."""

from collections.abc import Mapping

from pytest_bdd import given, parsers, scenarios, then, when

from clusterspec.core.findings.blame import blaming
from clusterspec.core.findings.ref import Ref
from clusterspec.journeys import subjects
from clusterspec.journeys.rules.networking import (
    INGRESS_PODS_NOT_SPREAD,
    TAILNET_BYPASSED,
    WEBSITES_NOT_RECOVERED,
)
from clusterspec.journeys.rules.shared import ADDRESS_NOT_ANNOUNCED, UNEXPECTED_ANSWER
from clusterspec.journeys.shared.fault_injection import ActiveFaults
from clusterspec.journeys.shared.ingress import controller_pods, ingress_service, is_spread_as_planned
from clusterspec.journeys.shared.load_balancers import await_announcing_node
from clusterspec.journeys.shared.names import TimeoutsByName
from clusterspec.journeys.shared.power import switch_power
from clusterspec.journeys.shared.record import Recorder
from clusterspec.journeys.shared.websites import UP, DowntimeMonitor, ResponseClassifier, Websites, are_all_up
from clusterspec.journeys.subjects import blaming_last_poll
from clusterspec.journeys.wiring import KillPod, Power, Wait
from clusterspec.probes.kubernetes import Api
from clusterspec.probes.vantage import Vantage
from clusterspec.probes.waiting import Timeouts
from clusterspec.target.inventory import Acme, Inventory, Node

scenarios("networking/vps_proxy_resilience.feature")

HOLD_SECONDS = 5.0
"""Seconds for which all websites must stay up, because half of the connections may still go to the lost pod or node."""
ROUTE_MISSING_FAULT = "advertised_route_missing"
"""The name of the injectable fault that removes the tailnet route from the VPS."""
ROUTES_NOT_ACCEPTED_FAULT = "routes_not_accepted"
"""The fault that removes the route through the Tailscale client, which also works on a live cluster."""


@given("every website answers the public internet", target_fixture="monitor")
def websites_are_up(
    internet: Vantage, websites: Websites, own_answers: ResponseClassifier, acme: Acme, eventually: Wait
) -> DowntimeMonitor:
    monitor = DowntimeMonitor(internet, websites.hosts, acme.chosen.roots, own_answers)
    with blaming_last_poll(UNEXPECTED_ANSWER, _get_first_down_host):
        eventually(
            monitor.check,
            are_all_up,
            expected="every website answers",
            timeouts="website_answers",
            vantage=internet.name,
        )
    return monitor


def _get_first_down_host(states: Mapping[str, object]) -> Ref:
    return subjects.first_name_ref("Host", (host for host, state in states.items() if state != UP))


@when("an ingress pod is killed")
def kill_ingress_pod(kill_pod: KillPod, api: Api, inventory: Inventory, monitor: DowntimeMonitor) -> None:
    pod = next(pod for pod in controller_pods(api, inventory) if pod.ready and not pod.terminating)
    kill_pod(pod.namespace, pod.name)
    monitor.restart()


@then(parsers.parse("every website recovers from the lost {part:w} in time"))
def websites_are_up_again(
    eventually: Wait, monitor: DowntimeMonitor, record: Recorder, timeouts: TimeoutsByName, part: str
) -> None:
    recovery_timeouts = {
        "pod": timeouts["ingress_pod_lost"],
        "node": timeouts["ingress_node_lost"],
        "route": timeouts["route_returns"],
    }
    with blaming_last_poll(WEBSITES_NOT_RECOVERED, _get_first_down_host):
        eventually(
            monitor.check,
            are_all_up,
            expected="every website answers again",
            timeouts=Timeouts(within=recovery_timeouts[part].within, every=0.5, hold=HOLD_SECONDS),
            vantage=monitor.internet.name,
        )
    record("the downtime", monitor.downtime, monitor.internet)


@then("all ingress pods run again, each on a different node")
def ingress_pods_run_again(eventually: Wait, api: Api, inventory: Inventory) -> None:
    with blaming(INGRESS_PODS_NOT_SPREAD, Ref("Namespace", "", inventory.services["ingress"].namespace)):
        eventually(
            lambda: controller_pods(api, inventory),
            lambda pods: is_spread_as_planned(pods, inventory),
            expected=f"{inventory.ingress.replicas} ingress controller pods are ready, each on a different node",
            timeouts="workload",
        )


@when("the node that announces the ingress VIP is powered off", target_fixture="switched")
def announcer_off(
    power: Power, api: Api, inventory: Inventory, eventually: Wait, monitor: DowntimeMonitor
) -> tuple[Node, ...]:
    switched = switch_power(
        power, (await_announcing_node(api, inventory, eventually, ingress_service(api, inventory)),), "off"
    )
    monitor.restart()
    return switched


@then("another node announces the ingress VIP")
def another_announces(eventually: Wait, api: Api, inventory: Inventory, switched: tuple[Node, ...]) -> None:
    new_announcer = await_announcing_node(
        api, inventory, eventually, ingress_service(api, inventory), other_than=switched
    )
    with blaming(ADDRESS_NOT_ANNOUNCED, subjects.host_ref(inventory.vips.ingress)):
        assert new_announcer not in switched, (
            f"{new_announcer.name} still announces the ingress VIP after being powered off"
        )


@when("the node is powered on again")
def announcer_on(power: Power, switched: tuple[Node, ...]) -> None:
    switch_power(power, switched, "on")


@when("the VPS loses the tailnet route")
def lose_route(breaking: ActiveFaults, monitor: DowntimeMonitor, inventory: Inventory) -> None:
    breaking.inject(ROUTES_NOT_ACCEPTED_FAULT if inventory.tailnet else ROUTE_MISSING_FAULT)
    monitor.restart()


@then("no website answers")
def websites_are_down(eventually: Wait, monitor: DowntimeMonitor) -> None:
    with blaming_last_poll(
        TAILNET_BYPASSED,
        lambda states: subjects.first_name_ref(
            "Host", (host for host, state in states.items() if state == UP)
        ),
    ):
        eventually(
            monitor.check,
            lambda states: UP not in states.values(),
            expected="no website answers",
            timeouts="website_answers",
            vantage=monitor.internet.name,
        )


@when("the tailnet route is restored")
def restore_route(breaking: ActiveFaults, monitor: DowntimeMonitor) -> None:
    breaking.revert()
    monitor.restart()
