"""Steps that check that Cilium connects every node, pod and Service."""

import pytest
from pytest_bdd import scenarios, then

from clusterspec.journeys.shared.monitoring import AwaitNoFindings
from clusterspec.journeys.shared.record import Recorder, RequireSome
from clusterspec.journeys.wiring import GetNodeVantage, GetPodVantage
from clusterspec.probes.kubernetes import Api
from clusterspec.probes.network import cilium, cilium_mesh
from clusterspec.probes.network.cilium import Agents
from clusterspec.target.inventory import Inventory, LeftOut
from clusterspec.target.inventory.cni import Cilium

scenarios("networking/cilium.feature")

AGENT_SYNC_TIMEOUT = "service_answers"
"""The name of the timeout for agents to catch up with pods and Services changed by other scenarios."""


@pytest.fixture
def installed(inventory: Inventory) -> Cilium:
    """The inventory's [cni.cilium] settings."""
    if inventory.cni.cilium is None:
        raise LeftOut("[cni.cilium]")
    return inventory.cni.cilium


@pytest.fixture
def agents(api: Api, installed: Cilium, in_pod: GetPodVantage) -> Agents:
    """Cilium's agents."""
    return Agents(api, installed.namespace, installed.agent, in_pod)


@then("a Cilium agent is ready on every node, and reports no failure")
def agents_are_healthy(settles: AwaitNoFindings, agents: Agents) -> None:
    settles(
        lambda: cilium.find_unhealthy_agents(agents),
        "every node has a healthy Cilium agent",
        timeouts=AGENT_SYNC_TIMEOUT,
    )


@then("a pod of Cilium's operator is ready")
def operator_runs(settles: AwaitNoFindings, api: Api, installed: Cilium) -> None:
    settles(
        lambda: cilium.check_operator(api, installed.namespace, installed.operator),
        "the operator is ready",
        timeouts=AGENT_SYNC_TIMEOUT,
    )


@then("every running pod has a ready CiliumEndpoint with its address")
def pods_have_endpoints(
    settles: AwaitNoFindings, api: Api, inventory: Inventory, record: Recorder, some: RequireSome
) -> None:
    some(
        "pod in the pod network",
        record("the pods in the pod network", len(cilium.list_pods_with_own_ip(api))),
    )
    if not inventory.conventions:
        some("CiliumEndpoint", cilium.has_endpoints(api))
    settles(
        lambda: cilium.find_unmanaged_pods(api), "every pod has a CiliumEndpoint", timeouts=AGENT_SYNC_TIMEOUT
    )


@then(
    "every node reaches the cilium-health endpoints of every other node, on the host and in the pod network"
)
def nodes_reach_each_other(
    settles: AwaitNoFindings, api: Api, inventory: Inventory, at_node: GetNodeVantage
) -> None:
    names = [node.name for node in inventory.nodes]
    settles(
        lambda: cilium_mesh.check_node_mesh(cilium_mesh.list_health_responders(api), names, at_node),
        "every node reaches the cilium-health endpoints of the other nodes",
        timeouts=AGENT_SYNC_TIMEOUT,
    )


@then("no kube-proxy runs, and every agent replaces it")
def kube_proxy_is_replaced(settles: AwaitNoFindings, agents: Agents) -> None:
    settles(
        lambda: cilium.check_kube_proxy_replacement(agents),
        "only Cilium translates Services",
        timeouts=AGENT_SYNC_TIMEOUT,
    )


@then("every agent lists every cluster IP and load balancer address as a Service frontend")
def services_are_translated(settles: AwaitNoFindings, api: Api, agents: Agents) -> None:
    settles(
        lambda: cilium.find_untranslated_services(agents, cilium.map_service_frontends(api)),
        "every Cilium agent handles every Service address",
        timeouts=AGENT_SYNC_TIMEOUT,
    )
