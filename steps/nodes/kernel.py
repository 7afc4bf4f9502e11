"""Steps that check each node's sysctls, clock, system services and IP addresses."""

from collections.abc import Iterator, Mapping

from pytest_bdd import parsers, scenarios, then, when

from clusterspec.core.findings.blame import blaming
from clusterspec.core.findings.ref import Ref
from clusterspec.journeys.messages import describe_mismatch, format_value
from clusterspec.journeys.rules.nodes import (
    CLOCK_DIFFERS,
    NODE_ADDRESS_DIFFERS,
    NODE_SERVICE_DOWN,
    SYSCTLS_DIFFER,
)
from clusterspec.journeys.rules.shared import NONE_EXISTS, TEST_POD_NOT_READY
from clusterspec.journeys.shared.record import Recorder
from clusterspec.journeys.subjects import blaming_last_poll, first_mismatch_ref, first_name_ref
from clusterspec.journeys.wiring import GetPodVantage, ListNodeServices, OnNode, Scratch, Wait
from clusterspec.probes import kubernetes
from clusterspec.probes.kubernetes import Api, Pod
from clusterspec.probes.nodes import hosts, node
from clusterspec.probes.nodes.node import ClockOffset
from clusterspec.probes.nodes.supervised import NodeService, ServiceState
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.together import map_concurrently
from clusterspec.target.inventory import Inventory

scenarios("nodes/kernel.feature")

ESSENTIAL_SERVICES = {"s6": frozenset({"containerd", "kubelet"}), "talos": frozenset({"cri", "kubelet"})}
"""The service names of the container runtime and the kubelet, keyed by init system.

On Talos the runtime for pods is "cri"; the "containerd" service runs only Talos's own services.
"""
Setting = tuple[str, str]
"""A sysctl and its value."""


@when(
    parsers.parse("on every node one pod sets {one}={value}, and another {other}={its_value}"),
    target_fixture="settings",
)
def pods_set_sysctls(
    scratch: Scratch, inventory: Inventory, pod_image: str, one: str, value: str, other: str, its_value: str
) -> tuple[Setting, Setting]:
    """Start two pods per node: the first sets sysctl `one` to `value`, the second `other` to `its_value`."""
    nodes = [machine.name for machine in inventory.nodes]
    for key, sysctl_value in ((one, value), (other, its_value)):
        scratch.apply(
            "greeters.yaml",
            name=_build_pod_prefix(key),
            nodes=nodes,
            image=pod_image,
            sysctls={key: sysctl_value},
        )
    return (one, value), (other, its_value)


def _build_pod_prefix(sysctl: str) -> str:
    return sysctl.replace(".", "-").replace("_", "-")


def _list_pods(api: Api, scratch: Scratch, sysctl: str) -> Mapping[str, Pod]:
    """Return the test pods that set this sysctl, keyed by node name."""
    return {
        pod.node: pod for pod in kubernetes.pods(api, scratch.namespace, f"app={_build_pod_prefix(sysctl)}")
    }


@then("the first pod runs with its sysctl set")
def first_runs(
    eventually: Wait,
    api: Api,
    scratch: Scratch,
    inventory: Inventory,
    in_pod: GetPodVantage,
    settings: tuple[Setting, Setting],
) -> None:
    sysctl, value = settings[0]
    with blaming_last_poll(
        TEST_POD_NOT_READY,
        lambda pods_by_node: first_name_ref(
            "Node",
            (
                machine.name
                for machine in inventory.nodes
                if machine.name not in pods_by_node or not pods_by_node[machine.name].ready
            ),
        ),
    ):
        pods = eventually(
            lambda: _list_pods(api, scratch, sysctl),
            lambda pods_by_node: (
                {name for name, pod in pods_by_node.items() if pod.ready}
                == {machine.name for machine in inventory.nodes}
            ),
            expected=f"a test pod that sets {sysctl} is ready on every node",
            timeouts="pod_ready",
        )
    _require_value(pods, in_pod, sysctl, value)


def _require_value(pods: Mapping[str, Pod], in_pod: GetPodVantage, sysctl: str, value: str) -> None:
    """Assert that the sysctl has this value inside each pod."""
    values = {
        name: node.read_sysctl(hosts.shell_host(in_pod(pod.namespace, pod.name)), sysctl)
        for name, pod in pods.items()
    }
    expected = dict.fromkeys(pods, value)
    with blaming(SYSCTLS_DIFFER, first_mismatch_ref("Node", values, expected)):
        assert values == expected, describe_mismatch(
            f"the value of {sysctl} in the test pod, by node", values, expected
        )


@then(parsers.parse("the second pod fails with {reason}"))
def other_fails(
    eventually: Wait,
    api: Api,
    scratch: Scratch,
    inventory: Inventory,
    settings: tuple[Setting, Setting],
    reason: str,
) -> None:
    sysctl, _ = settings[1]
    expected_phases = {machine.name: ("Failed", reason) for machine in inventory.nodes}
    with blaming_last_poll(
        SYSCTLS_DIFFER,
        lambda pods_by_node: first_mismatch_ref("Node", _get_phases(pods_by_node), expected_phases),
    ):
        eventually(
            lambda: _list_pods(api, scratch, sysctl),
            lambda pods_by_node: _get_phases(pods_by_node) == expected_phases,
            expected=f"the pods with {sysctl} are Failed with {reason} on every node",
            timeouts="pod_ready",
        )


def _get_phases(pods: Mapping[str, Pod]) -> dict[str, tuple[str, str]]:
    return {name: (pod.phase, pod.reason) for name, pod in pods.items()}


@then("every kubelet allows exactly the unsafe sysctls in the inventory")
def sysctls_are_planned(api: Api, inventory: Inventory, record: Recorder) -> None:
    allowed = {machine.name: node.unsafe_sysctls(api, machine.name) for machine in inventory.nodes}
    planned = dict.fromkeys(allowed, frozenset(inventory.node.unsafe_sysctls))
    with blaming(SYSCTLS_DIFFER, first_mismatch_ref("Node", allowed, planned)):
        assert (sysctls := record("the unsafe sysctls that the kubelets allow", allowed)) == planned, (
            describe_mismatch("the unsafe sysctls that each kubelet allows", sysctls, planned)
        )


@then(parsers.parse("every node's clock is within {seconds:d} second of the operator's workstation"))
def clocks_agree(eventually: Wait, inventory: Inventory, api: Api, seconds: int) -> None:
    # Slow responses make the measurement uncertain, so retry until the result is conclusive.
    with blaming(NONE_EXISTS, Ref("Node", "", "")):
        offsets = eventually(
            lambda: _measure_offsets(inventory, api, seconds),
            bool,
            expected="every node responds quickly enough to measure its clock offset",
            timeouts="pod_ready",
        )
    skewed = {name: str(offset) for name, offset in offsets.items() if abs(offset.seconds) > seconds}
    with blaming(CLOCK_DIFFERS, first_name_ref("Node", skewed)):
        assert skewed == {}, (
            f"node clocks are more than {seconds} s off the workstation's: {format_value(skewed)}"
        )


def _measure_offsets(inventory: Inventory, api: Api, seconds: int) -> Mapping[str, ClockOffset]:
    """Return each node's clock offset from the workstation.

    Raises CannotObserve if a measurement is too imprecise to tell whether the offset exceeds `seconds`.
    """
    offsets = {machine.name: node.measure_clock_offset(api, machine.name) for machine in inventory.nodes}
    inconclusive = [
        f"{name}: {offset}" for name, offset in offsets.items() if is_inconclusive(offset, seconds)
    ]
    if inconclusive:
        reason = f"the nodes respond too slowly: {', '.join(inconclusive)}"
        raise CannotObserve("the clocks of the nodes", "the operator's workstation", reason)
    return offsets


def is_inconclusive(offset: ClockOffset, seconds: int) -> bool:
    """Return whether the measurement is too imprecise to tell if the offset exceeds `seconds`."""
    return abs(abs(offset.seconds) - seconds) <= offset.uncertainty


@then("containerd, the kubelet and all other services run on every node")
def services_run(inventory: Inventory, services_on: ListNodeServices, record: Recorder) -> None:
    services = record(
        "the nodes' services", {machine.name: services_on(machine.name) for machine in inventory.nodes}
    )
    with blaming(
        NODE_SERVICE_DOWN, first_name_ref("Node", _find_unhealthy_nodes(services, inventory.node.services))
    ):
        assert (
            stopped := {
                name: _find_stopped_services(node_services, inventory.node.services)
                for name, node_services in services.items()
            }
        ) == dict.fromkeys(services, frozenset()), describe_mismatch(
            "essential services that are not running, by node", stopped, dict.fromkeys(services, frozenset())
        )
        assert (
            unhealthy := [
                f"{name}: {service}" for name in services for service in services[name] if not service.well
            ]
        ) == [], f"node services are unhealthy: {format_value(unhealthy)}"


def _find_unhealthy_nodes(services: Mapping[str, tuple[NodeService, ...]], init_system: str) -> Iterator[str]:
    """Yield the nodes on which an essential service is not running or any service is unhealthy."""
    for name, node_services in services.items():
        if _find_stopped_services(node_services, init_system) or not all(
            service.well for service in node_services
        ):
            yield name


def _find_stopped_services(services: tuple[NodeService, ...], init_system: str) -> frozenset[str]:
    return ESSENTIAL_SERVICES[init_system] - {
        service.name for service in services if service.state is ServiceState.RUNNING
    }


@then("the interface of every node has only its IPv4 address in the inventory, besides the API VIP")
def one_address_a_node(inventory: Inventory, on_node: OnNode, record: Recorder) -> None:
    addresses = record(
        f"the IPv4 addresses of {inventory.node.interface}", _read_node_addresses(inventory, on_node)
    )
    planned = {machine.name: (str(machine.address),) for machine in inventory.nodes}
    with blaming(NODE_ADDRESS_DIFFERS, first_mismatch_ref("Node", addresses, planned)):
        assert addresses == planned, describe_mismatch(
            f"the IPv4 addresses of {inventory.node.interface}, by node", addresses, planned
        )


def _read_node_addresses(inventory: Inventory, on_node: OnNode) -> dict[str, tuple[str, ...]]:
    """Read only the primary interface: others, such as lo on Talos and kube-ipvs0, may have further addresses."""
    node_hosts = {machine.name: on_node(machine.name) for machine in inventory.nodes}
    addresses = map_concurrently(
        lambda name: node.read_ipv4_addresses(node_hosts[name], inventory.node.interface), node_hosts
    )
    vip = str(inventory.vips.api)
    return {name: tuple(address for address in found if address != vip) for name, found in addresses.items()}
