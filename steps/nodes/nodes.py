"""Steps that check the nodes' readiness, addresses, roles, versions, pod CIDRs and DNS resolvers."""

from collections.abc import Iterable, Mapping
from ipaddress import IPv4Network
from itertools import combinations
from pathlib import Path

import pytest
from pytest_bdd import scenarios, then

from clusterspec.check.health import Snapshot
from clusterspec.check.health.nodes.optional_nodes import is_optional_node
from clusterspec.check.health.operators.status_conditions import NODE_UNHEALTHY
from clusterspec.core.findings.blame import blaming
from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.journeys.messages import describe_mismatch, format_value
from clusterspec.journeys.rules.nodes import (
    KUBERNETES_VERSION_DIFFERS,
    NODE_ADDRESS_DIFFERS,
    NODE_RESOLVER_UNFIT,
    NODE_ROLE_DIFFERS,
    POD_HOSTNAME_DIFFERS,
    POD_RANGE_DIFFERS,
    compare_nodes_with_inventory,
)
from clusterspec.journeys.shared.nodes import present_nodes
from clusterspec.journeys.shared.pods import EchoPods
from clusterspec.journeys.shared.record import Recorder, RequireSome, no_findings, nothing_found, require_any
from clusterspec.journeys.subjects import CLUSTER, blaming_last_poll, first_mismatch_ref, first_name_ref
from clusterspec.journeys.wiring import (
    GetHealthSnapshot,
    GetNodeVantage,
    GetPodVantage,
    OnNode,
    RunHealthCheck,
    Wait,
)
from clusterspec.probes import kubernetes
from clusterspec.probes.kubernetes import Api
from clusterspec.probes.nameservers import resolvers
from clusterspec.probes.network.pod_ranges import read_pod_cidrs
from clusterspec.probes.nodes import node, skew, talos
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.together import map_concurrently
from clusterspec.probes.vantage import Vantage
from clusterspec.target.inventory import Acme, Inventory
from clusterspec.target.inventory.views import to_plain_inventory

scenarios("nodes/nodes.feature")

Resolvers = Mapping[str, tuple[resolvers.Resolver, ...]]
"""DNS resolvers by node name."""
Addresses = Mapping[str, tuple[str, ...]]
"""IP addresses by node name."""
# The key of the API server's version in a mapping that is otherwise keyed by node name.
API = "the API"
CONTROL_PLANE = "control-plane"
TAINT = "node-role.kubernetes.io/control-plane=:NoSchedule"


@then("exactly the nodes of the inventory exist and stay Ready")
def stay_ready(
    unhealthy: RunHealthCheck, judged_objects: GetHealthSnapshot, holds: Wait, api: Api, inventory: Inventory
) -> None:
    planned = [node.name for node in inventory.nodes]
    no_findings((*unhealthy("nodes"), *compare_nodes_with_inventory(judged_objects(), planned)))
    _require_stable_readiness(holds, api, inventory, judged_objects())


def _require_stable_readiness(holds: Wait, api: Api, inventory: Inventory, snapshot: Snapshot) -> None:
    """Require the non-optional nodes to stay Ready, because a flapping node may be Ready in a single snapshot."""
    required_nodes = [node.name for node in inventory.nodes if not is_optional_node(snapshot, node.name)]
    # `hold` is how many seconds a condition must stay true.
    if inventory.timeouts["stays_ready"].hold:
        holds(
            lambda: [
                Finding.of(NODE_UNHEALTHY, Ref("Node", "", node.name), node.reason, reason="NotReady")
                for node in kubernetes.nodes(api)
                if node.name in required_nodes and not node.ready
            ],
            nothing_found,
            expected=f"{', '.join(required_nodes)} stay Ready",
            timeouts="stays_ready",
        )


@then("the hostname command in every pod prints the pod's name")
def pods_say_their_names(greeters: EchoPods, in_pod: GetPodVantage, record: Recorder) -> None:
    hostnames = {
        pod.name: in_pod(pod.namespace, pod.name).run(["hostname"]).stdout.strip()
        for pod in greeters.pods.values()
    }
    with blaming(
        POD_HOSTNAME_DIFFERS,
        first_name_ref(
            "Node", (name for name, pod in greeters.pods.items() if hostnames[pod.name] != pod.name)
        ),
    ):
        actual = record("the pods' hostnames", hostnames)
        assert actual == (expected := {name: name for name in hostnames}), describe_mismatch(
            "the hostname that each test pod reports", actual, expected
        )


@then("every node has the InternalIP in the inventory", target_fixture="addresses")
def planned_addresses(api: Api, inventory: Inventory, record: Recorder) -> Addresses:
    addresses = record(
        "the nodes' addresses", {node.name: node.ipv4 for node in present_nodes(api, inventory)}
    )
    with blaming(
        NODE_ADDRESS_DIFFERS,
        first_mismatch_ref(
            "Node", _match_planned_addresses(addresses, inventory), _expect_all_nodes(inventory)
        ),
    ):
        assert _match_planned_addresses(addresses, inventory) == _expect_all_nodes(inventory), (
            f"the nodes' InternalIPs are {format_value(addresses)}; the inventory expects "
            f"{format_value({machine.name: machine.address for machine in inventory.nodes})}"
        )
    return addresses


def _expect_all_nodes(inventory: Inventory) -> dict[str, bool]:
    """Map every inventory node to True, the expected result of a per-node check."""
    return {machine.name: True for machine in inventory.nodes}


def _match_planned_addresses(addresses: Addresses, inventory: Inventory) -> Mapping[str, bool]:
    planned = {machine.name: str(machine.address) for machine in inventory.nodes}
    return {name: planned.get(name) in node_addresses for name, node_addresses in addresses.items()}


@then("on the reference platform, no node has a second IPv4 InternalIP")
def no_second_address(addresses: Addresses, inventory: Inventory) -> None:
    if inventory.conventions:
        multihomed = {
            name: node_addresses for name, node_addresses in addresses.items() if len(node_addresses) > 1
        }
        with blaming(NODE_ADDRESS_DIFFERS, first_name_ref("Node", multihomed)):
            assert multihomed == {}, f"nodes have more than one IPv4 InternalIP: {format_value(multihomed)}"


@then("every node's interface has only its address in the inventory, and one of them also has the API VIP")
def planned_cards(eventually: Wait, inventory: Inventory, on_node: OnNode, record: Recorder) -> None:
    interface_addresses = record(
        "the addresses of the network cards", _read_interface_addresses(inventory, on_node)
    )
    with blaming(
        NODE_ADDRESS_DIFFERS, first_name_ref("Node", _find_missing_addresses(interface_addresses, inventory))
    ):
        assert (nodes := _find_missing_addresses(interface_addresses, inventory)) == [], (
            "the node's IP address from the inventory is not assigned to interface "
            f"{inventory.node.interface} on these nodes: {format_value(nodes)}"
        )
    # The nodes are not queried at the same instant, so a moving VIP may appear on no node or on two.
    with blaming_last_poll(
        NODE_ADDRESS_DIFFERS,
        lambda extra_addresses: _locate_stray_address(extra_addresses, str(inventory.vips.api)),
    ):
        eventually(
            lambda: _find_extra_addresses(_read_interface_addresses(inventory, on_node), inventory),
            lambda extra_addresses: (
                list(extra_addresses.values()) == [{str(inventory.vips.api)}]
                and extra_addresses.keys() <= {node.name for node in inventory.controlplanes}
            ),
            expected=f"exactly one control-plane node holds the API VIP {inventory.vips.api}, and no node has "
            "any other extra address",
            timeouts="leader",
        )


def _read_interface_addresses(inventory: Inventory, on_node: OnNode) -> Mapping[str, tuple[str, ...]]:
    """Return the IPv4 addresses of each node's configured interface, or () if the interface is missing."""
    node_hosts = {machine.name: on_node(machine.name) for machine in inventory.nodes}
    return map_concurrently(
        lambda name: node.read_ipv4_addresses(node_hosts[name], inventory.node.interface), node_hosts
    )


def _find_missing_addresses(interface_addresses: Addresses, inventory: Inventory) -> list[str]:
    return [
        machine.name
        for machine in inventory.nodes
        if str(machine.address) not in interface_addresses[machine.name]
    ]


def _locate_stray_address(extra_addresses: Mapping[str, set[str]], vip: str) -> Ref:
    """Return the first node with an unexpected address, or else the VIP, which must then be on the wrong nodes."""
    return next(
        (Ref("Node", "", name) for name in extra_addresses if extra_addresses[name] - {vip}),
        Ref("Host", "", vip),
    )


def _find_extra_addresses(
    interface_addresses: Mapping[str, tuple[str, ...]], inventory: Inventory
) -> Mapping[str, set[str]]:
    """Return each node's addresses other than its inventory address, omitting nodes that have no others."""
    extra_addresses = {
        machine.name: {*interface_addresses[machine.name]} - {str(machine.address)}
        for machine in inventory.nodes
    }
    return {name: addresses for name, addresses in extra_addresses.items() if addresses}


@then("only control-plane nodes have the control-plane role and its NoSchedule taint")
def planned_roles(api: Api, inventory: Inventory, record: Recorder) -> None:
    nodes = record(
        "the nodes' roles and taints",
        {node.name: (node.roles, node.taints) for node in present_nodes(api, inventory)},
    )
    actual_roles = {name: (CONTROL_PLANE in roles, taints) for name, (roles, taints) in nodes.items()}
    with blaming(NODE_ROLE_DIFFERS, first_mismatch_ref("Node", actual_roles, _get_expected_roles(inventory))):
        assert actual_roles == _get_expected_roles(inventory), describe_mismatch(
            "control-plane role and taints, by node", actual_roles, _get_expected_roles(inventory)
        )


def _get_expected_roles(inventory: Inventory) -> dict[str, tuple[bool, tuple[str, ...]]]:
    """Return the expected (is a control-plane node, taints) pair for each node."""
    return {
        machine.name: (True, (TAINT,)) if machine in inventory.controlplanes else (False, ())
        for machine in inventory.nodes
    }


@then(
    "the API server runs the version in the inventory, and every kubelet is within the supported version skew",
    target_fixture="versions",
)
def planned_versions(api: Api, inventory: Inventory, record: Recorder) -> Mapping[str, str]:
    versions = record("the Kubernetes versions", _read_versions(api, inventory))
    with blaming(
        KUBERNETES_VERSION_DIFFERS,
        _locate_version_mismatch(
            versions, inventory.cluster.kubernetes_version, _find_unsupported_versions(versions)
        ),
    ):
        assert (versions[API], _find_unsupported_versions(versions)) == (
            inventory.cluster.kubernetes_version,
            {},
        ), (
            f"the API server runs {versions[API]} and the inventory expects "
            f"{inventory.cluster.kubernetes_version}; kubelets with an unsupported version skew: "
            f"{format_value(_find_unsupported_versions(versions))}"
        )
    return versions


def _read_versions(api: Api, inventory: Inventory) -> Mapping[str, str]:
    server_version = str((api.get("the API's version", "/version") or {}).get("gitVersion"))
    return {
        API: server_version,
        **{node.name: node.kubelet_version for node in present_nodes(api, inventory)},
    }


def _locate_version_mismatch(
    versions: Mapping[str, str], expected_version: str, kubelets: Iterable[str]
) -> Ref:
    """Return the object to report: the cluster if the API version is wrong, else the first of `kubelets`."""
    return first_name_ref("Node", kubelets) if versions[API] == expected_version else CLUSTER


def _find_unsupported_versions(versions: Mapping[str, str]) -> Mapping[str, str]:
    return {
        name: version for name, version in versions.items() if not skew.is_supported(versions[API], version)
    }


@then("on the reference platform, every kubelet also runs the version in the inventory")
def no_version_skew(versions: Mapping[str, str], inventory: Inventory) -> None:
    if inventory.conventions:
        names = (API, *(machine.name for machine in inventory.nodes))
        planned = dict.fromkeys(names, inventory.cluster.kubernetes_version)
        with blaming(KUBERNETES_VERSION_DIFFERS, first_mismatch_ref("Node", versions, planned)):
            assert versions == planned, describe_mismatch(
                "Kubernetes versions differ from the inventory", versions, planned
            )


@then("all pod CIDRs are in the pod network, without overlap")
def planned_pod_cidrs(api: Api, inventory: Inventory, record: Recorder, some: RequireSome) -> None:
    cidrs = some("node with a pod CIDR", _drop_unassigned(record("the pod CIDRs", read_pod_cidrs(api))))
    _require_cidrs_in_pod_network(cidrs, api, inventory)
    with blaming(POD_RANGE_DIFFERS, first_name_ref("Node", (name for (name, _), _ in _find_overlaps(cidrs)))):
        assert _find_overlaps(cidrs) == [], f"pod CIDRs overlap: {format_value(_find_overlaps(cidrs))}"


def _require_cidrs_in_pod_network(
    cidrs: Mapping[str, tuple[str, ...]], api: Api, inventory: Inventory
) -> None:
    inside = {
        node.name: _is_in_pod_network(cidrs.get(node.name, ()), inventory)
        for node in present_nodes(api, inventory)
    }
    with blaming(POD_RANGE_DIFFERS, first_mismatch_ref("Node", inside, _expect_all_nodes(inventory))):
        assert inside == _expect_all_nodes(inventory), describe_mismatch(
            f"whether each node has pod CIDRs inside {inventory.cluster.pod_network}",
            inside,
            _expect_all_nodes(inventory),
        )


def _drop_unassigned(cidrs: Mapping[str, tuple[str, ...]]) -> Mapping[str, tuple[str, ...]]:
    return {name: ranges for name, ranges in cidrs.items() if ranges}


def _is_in_pod_network(cidrs: tuple[str, ...], inventory: Inventory) -> bool:
    """Return whether a node has pod CIDRs, and all are inside the pod network."""
    return bool(cidrs) and all(inventory.cluster.pod_network.supernet_of(IPv4Network(cidr)) for cidr in cidrs)


def _find_overlaps(cidrs: Mapping[str, tuple[str, ...]]) -> list[tuple[tuple[str, str], ...]]:
    node_cidrs = [(name, cidr) for name, ranges in cidrs.items() for cidr in ranges]
    return [
        ((name, cidr), (other_name, other_cidr))
        for (name, cidr), (other_name, other_cidr) in combinations(node_cidrs, 2)
        if IPv4Network(cidr).overlaps(IPv4Network(other_cidr))
    ]


@then("no node has a condition that reports a problem")
def nodes_report_no_problem(unhealthy: RunHealthCheck) -> None:
    no_findings(unhealthy("node-conditions"))


@then("no worker has a label that excludes it from load balancing")
def workers_announce_addresses(api: Api, inventory: Inventory, record: Recorder) -> None:
    workers = {node.name for node in inventory.workers}
    worker_nodes = [
        node for node in record("the nodes", present_nodes(api, inventory)) if node.name in workers
    ]
    with blaming(
        NODE_ROLE_DIFFERS,
        first_name_ref("Node", (worker.name for worker in worker_nodes if not worker.balanced)),
    ):
        assert (
            excluded := [node.name for node in require_any("worker", worker_nodes) if not node.balanced]
        ) == [], f"workers are labelled as excluded from load balancers: {format_value(excluded)}"


@pytest.fixture
def node_resolvers(
    at_node: GetNodeVantage,
    workstation: Vantage,
    talosconfig: Path | None,
    inventory: Inventory,
    acme: Acme,
    record: Recorder,
) -> Resolvers:
    on_talos = to_plain_inventory(inventory).node.services == "talos"
    configured = {
        machine.name: resolvers.resolvers(
            at_node(machine.name),
            acme.chosen.host,
            talos.dns_servers(workstation, str(machine.address), talosconfig) if on_talos else None,
        )
        for machine in inventory.nodes
    }
    return record(f"the answers for {acme.chosen.host}", configured, "every node")


@then("every resolver of every node resolves the ACME directory's host")
def nodes_resolve_public_names(node_resolvers: Resolvers) -> None:
    works = {
        name: bool(configured) and all(resolver.works for resolver in configured)
        for name, configured in node_resolvers.items()
    }
    with blaming(NODE_RESOLVER_UNFIT, first_name_ref("Node", (name for name in works if not works[name]))):
        assert works == dict.fromkeys(node_resolvers, True), (
            "nodes have no DNS resolver, or one that fails: "
            f"{format_value({name: node_resolvers[name] for name in works if not works[name]})}"
        )


@then("every node has a resolver outside the cluster")
def resolvers_are_outside(node_resolvers: Resolvers, inventory: Inventory) -> None:
    cluster_networks = inventory.own_networks
    dependent = [
        name
        for name, configured in node_resolvers.items()
        if has_only_resolvers_in(cluster_networks, name, configured)
    ]
    with blaming(NODE_RESOLVER_UNFIT, first_name_ref("Node", dependent)):
        assert dependent == [], f"nodes have no DNS resolver outside the cluster: {format_value(dependent)}"


def has_only_resolvers_in(
    networks: tuple[IPv4Network, ...], name: str, configured: tuple[resolvers.Resolver, ...]
) -> bool:
    """Return whether all of a node's resolvers are in these networks, ignoring a cache on the node itself."""
    upstreams, subject = [resolver for resolver in configured if not resolver.is_local], "the resolvers"
    if configured and not upstreams:
        raise CannotObserve(subject, name, f"the upstream servers of {configured[0].address} are not known")
    return all(resolver.is_in(networks) for resolver in upstreams)
