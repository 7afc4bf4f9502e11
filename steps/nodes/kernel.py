"""Nodes have the planned sysctls, clocks and services."""

from __future__ import annotations

from collections.abc import Mapping

from pytest_bdd import parsers, scenarios, then, when

from clusterspec.inventory import Planned
from clusterspec.probes import kubernetes
from clusterspec.probes.kubernetes import Api, Pod
from clusterspec.probes.nodes import node
from clusterspec.probes.nodes.node import ClockOffset, Interface
from clusterspec.probes.nodes.supervised import NodeService, ServiceState
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.steps.vocabulary.record import Recorder
from clusterspec.steps.wiring import InPod, OnNode, Scratch, ServicesOn, Wait

scenarios("nodes/kernel.feature")

VITAL = {"s6": frozenset({"containerd", "kubelet"}), "talos": frozenset({"cri", "kubelet"})}
"""The container runtime and the kubelet, as each init calls them; Talos' "containerd" runs its own services only."""
Setting = tuple[str, str]
"""A sysctl and its value."""


@when(
    parsers.parse("on every node one pod sets {one}={value}, and another {other}={its_value}"),
    target_fixture="settings",
)
def pods_set_sysctls(
    scratch: Scratch, inventory: Planned, pod_image: str, one: str, value: str, other: str, its_value: str
) -> tuple[Setting, Setting]:
    nodes = [each.name for each in inventory.nodes]
    for key, wanted in ((one, value), (other, its_value)):
        scratch.apply("greeters.yaml", name=_name(key), nodes=nodes, image=pod_image, sysctls={key: wanted})
    return (one, value), (other, its_value)


def _name(sysctl: str) -> str:
    """Return the name that the pods with a sysctl have in common."""
    return sysctl.replace(".", "-").replace("_", "-")


def _pods(api: Api, scratch: Scratch, sysctl: str) -> Mapping[str, Pod]:
    """Return the pods with a sysctl, by their nodes."""
    return {pod.node: pod for pod in kubernetes.pods(api, scratch.namespace, f"app={_name(sysctl)}")}


@then("the first runs with this value")
def first_runs(
    eventually: Wait,
    api: Api,
    scratch: Scratch,
    inventory: Planned,
    in_pod: InPod,
    settings: tuple[Setting, Setting],
) -> None:
    sysctl, value = settings[0]
    pods = eventually(
        lambda: _pods(api, scratch, sysctl),
        lambda found: (
            {name for name, pod in found.items() if pod.ready} == {one.name for one in inventory.nodes}
        ),
        expected=f"a ready pod with {sysctl} on every node",
        timeouts="pod_ready",
    )
    assert {name: _value(pod, in_pod, sysctl) for name, pod in pods.items()} == dict.fromkeys(pods, value)


def _value(pod: Pod, in_pod: InPod, sysctl: str) -> str:
    """Return the value of a sysctl in the pod's kernel."""
    file = f"/proc/sys/{sysctl.replace('.', '/')}"
    return in_pod(pod.namespace, pod.name).run(["cat", file]).stdout.strip()


@then(parsers.parse("the other fails with {reason}"))
def other_fails(
    eventually: Wait,
    api: Api,
    scratch: Scratch,
    inventory: Planned,
    settings: tuple[Setting, Setting],
    reason: str,
) -> None:
    sysctl, _ = settings[1]
    refused = {one.name: ("Failed", reason) for one in inventory.nodes}
    eventually(
        lambda: _pods(api, scratch, sysctl),
        lambda found: {name: (pod.phase, pod.reason) for name, pod in found.items()} == refused,
        expected=f"the pods with {sysctl} are Failed with {reason} on every node",
        timeouts="pod_ready",
    )


@then("every kubelet allows exactly the planned unsafe sysctls")
def sysctls_are_planned(api: Api, inventory: Planned, record: Recorder) -> None:
    allowed = {one.name: node.unsafe_sysctls(api, one.name) for one in inventory.nodes}
    assert record("the unsafe sysctls that the kubelets allow", allowed) == dict.fromkeys(
        allowed, frozenset(inventory.node.unsafe_sysctls)
    )


@then(parsers.parse("every node's clock is within {seconds:d} second of the operator's workstation"))
def clocks_agree(eventually: Wait, inventory: Planned, api: Api, seconds: int) -> None:
    # The uncertainty is the time of two answers: a busy node is asked again, until it does not matter.
    offsets = eventually(
        lambda: _offsets(inventory, api, seconds),
        bool,
        expected="every node answers quickly enough to compare its clock",
        timeouts="pod_ready",
    )
    assert {name: str(one) for name, one in offsets.items() if abs(one.seconds) > seconds} == {}


def _offsets(inventory: Planned, api: Api, seconds: int) -> Mapping[str, ClockOffset]:
    """Return the offset of each node's clock. Raises CannotObserve if one may be on either side of `seconds`."""
    found = {one.name: node.clock(api, one.name) for one in inventory.nodes}
    slow = [f"{name}: {one}" for name, one in found.items() if undecided(one, seconds)]
    if slow:
        because = f"they answer too slowly: {', '.join(slow)}"
        raise CannotObserve("the clocks of the nodes", "the operator's workstation", because)
    return found


def undecided(offset: ClockOffset, seconds: int) -> bool:
    """Return whether the uncertainty of an offset covers this limit."""
    return abs(abs(offset.seconds) - seconds) <= offset.uncertainty


@then("containerd, the kubelet and all other services run on every node")
def services_run(inventory: Planned, services_on: ServicesOn, record: Recorder) -> None:
    services = record("the nodes' services", {one.name: services_on(one.name) for one in inventory.nodes})
    assert {
        name: _without(found, inventory.node.services) for name, found in services.items()
    } == dict.fromkeys(services, frozenset())
    assert [f"{name}: {one}" for name, found in services.items() for one in found if not one.well] == []


def _without(services: tuple[NodeService, ...], init: str) -> frozenset[str]:
    """Return the vital services that do not run."""
    return VITAL[init] - {one.name for one in services if one.state is ServiceState.RUNNING}


@then("the interface of every node has only its planned IPv4 address, besides the API VIP")
def one_address_a_node(inventory: Planned, on_node: OnNode, record: Recorder) -> None:
    found = {one.name: node.interfaces(on_node(one.name)) for one in inventory.nodes}
    own = record(
        f"the IPv4 addresses of {inventory.node.interface}",
        {
            name: addresses_of(each, inventory.node.interface, but=str(inventory.vips.api))
            for name, each in found.items()
        },
    )
    assert own == {one.name: (str(one.address),) for one in inventory.nodes}


def addresses_of(interfaces: tuple[Interface, ...], name: str, *, but: str) -> tuple[str, ...]:
    """Return the IPv4 addresses of one interface without `but`. Others have their own: lo on Talos, kube-ipvs0."""
    return tuple(each for one in interfaces if one.name == name for each in one.ipv4 if each != but)
