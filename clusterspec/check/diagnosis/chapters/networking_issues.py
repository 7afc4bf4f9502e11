"""Known causes of unreachable pods and Services, and of cluster DNS failures."""

from collections.abc import Collection

from clusterspec.check.diagnosis.chapters import dns, nodes
from clusterspec.check.diagnosis.chapters.networking import (
    CLUSTER_DNS_NAMES,
    METALLB_SPEAKER_NAMES,
    Observations,
)
from clusterspec.check.diagnosis.known_issue import (
    Evidence,
    KnownIssue,
    define_issues,
    find_in_facts,
    find_in_snapshot,
    has_violation,
    match_snapshot,
    match_violation,
)
from clusterspec.check.diagnosis.snapshot import value_or
from clusterspec.probes.cluster.objects import Object
from clusterspec.probes.network.routes import Hop, NoRoute
from clusterspec.probes.nodes.supervised import NodeService, ServiceState
from clusterspec.probes.outcomes import TimedOut

KUBE_PROXY = "kube-proxy"
_has_dns_loop = match_snapshot(dns.Observations, lambda snapshot: value_or(snapshot.loops, otherwise=False))


def _list_hops(snapshot: Observations) -> list[Hop | NoRoute]:
    return [hop for node_hops in value_or(snapshot.hops, {}).values() for hop in node_hops.values()]


def _find_nodes_without_route(snapshot: Observations) -> list[str]:
    """Return the nodes that have no route to the pods of another node."""
    hops = value_or(snapshot.hops, {}).items()
    return [name for name, node_hops in hops if any(isinstance(hop, NoRoute) for hop in node_hops.values())]


def _are_pods_unreachable_from_api(snapshot: Observations) -> bool:
    """Return whether no control-plane node has a route to the pods of some worker."""
    plan = value_or(snapshot.plan, None)
    if plan is None:
        return False
    control_plane_hops = [
        node_hops for name, node_hops in value_or(snapshot.hops, {}).items() if name in plan.controlplanes
    ]
    return bool(control_plane_hops) and any(
        all(isinstance(node_hops.get(worker), NoRoute) for node_hops in control_plane_hops)
        for worker in plan.workers
    )


def _list_node_services(evidence: Evidence) -> list[NodeService]:
    """Return the services of the powered-on nodes, from the snapshot and from the scenario's observations."""
    node_snapshot = evidence.snapshot(nodes.Observations)
    if node_snapshot is None:
        return [*evidence.facts(NodeService)]
    services_by_node = (
        services
        for name, services in value_or(node_snapshot.programs, {}).items()
        if name not in node_snapshot.off
    )
    # The scenario's observations are not grouped by node, so they may include the services of a powered-off node.
    observed = () if node_snapshot.off else evidence.facts(NodeService)
    return [*observed, *(service for services in services_by_node for service in services)]


def _is_kube_proxy_down(evidence: Evidence) -> bool:
    """Return whether kube-proxy is down on some node."""
    return any(
        service.name == KUBE_PROXY and service.state is not ServiceState.RUNNING
        for service in _list_node_services(evidence)
    )


def _is_workload_down(snapshot: Observations, names: Collection[str]) -> bool:
    """Return whether a workload with one of these names has no ready pod."""
    return any(
        workload.name in names and workload.ready == 0 for workload in value_or(snapshot.workloads, ())
    )


def _find_wrong_interfaces(snapshot: Observations) -> list[str]:
    """Return the L2Advertisements whose interface list omits the nodes' interface."""
    plan, advertisements = value_or(snapshot.plan, None), value_or(snapshot.advertisements, ())
    return [
        advertisement.name
        for advertisement in advertisements
        if plan and advertisement.interfaces and plan.interface not in advertisement.interfaces
    ]


def _is_traffic_filtered(evidence: Evidence) -> bool:
    """Return whether a request timed out although pod routes, kube-proxy, DNS and MetalLB are all healthy."""
    snapshot = evidence.snapshot(Observations)
    if snapshot is None or not evidence.facts(TimedOut):
        return False
    hops = _list_hops(snapshot)
    routed = bool(hops) and all(isinstance(hop, Hop) for hop in hops)
    has_component_failure = (
        _is_kube_proxy_down(evidence)
        or _is_workload_down(snapshot, (*CLUSTER_DNS_NAMES, *METALLB_SPEAKER_NAMES))
        or _find_wrong_interfaces(snapshot)
    )
    return routed and not has_component_failure and not _has_dns_loop(evidence)


def _find_pools_outside_route(snapshot: Observations) -> list[str]:
    """Return the pools that have addresses outside the advertised route."""
    plan, pools = value_or(snapshot.plan, None), value_or(snapshot.pools, ())
    return [
        pool.name
        for pool in pools
        for bounds in pool.ranges
        for bound in bounds
        if plan and bound not in plan.route
    ]


def _find_drifted_pools(snapshot: Observations) -> list[str]:
    """Return the pools that differ from the inventory, provided that all pools are inside the advertised route."""
    plan, pools = value_or(snapshot.plan, None), value_or(snapshot.pools, ())
    if plan is None or not pools or _find_pools_outside_route(snapshot):
        return []
    actual, planned = ({pool.name: pool.ranges for pool in pool_list} for pool_list in (pools, plan.pools))
    return [name for name in actual | planned if actual.get(name) != planned.get(name)]


def _find_wrong_auto_assign(snapshot: Observations) -> list[str]:
    """Return the pools whose autoAssign setting differs from the inventory."""
    plan, pools = value_or(snapshot.plan, None), value_or(snapshot.pools, ())
    planned = {pool.name: pool.auto_assign for pool in plan.pools} if plan else {}
    return [pool.name for pool in pools if pool.auto_assign is not planned.get(pool.name, pool.auto_assign)]


def _find_wrong_pod_cidrs(snapshot: nodes.Observations) -> list[str]:
    """Return the nodes whose pod CIDR is outside the pod network."""
    plan, cluster_nodes = value_or(snapshot.plan, None), value_or(snapshot.nodes, ())
    ranges = {node.name: nodes.get_pod_cidr(node) for node in cluster_nodes}
    return [name for name, cidr in ranges.items() if plan and cidr and not cidr.subnet_of(plan.pod_network)]


KNOWN_ISSUES = define_issues(
    "IPAddressPool {services.metallb.namespace}/*",
    KnownIssue(
        slug="pod-route-missing",
        symptom="Pod-to-pod connections time out, but only between certain nodes.",
        observation="The node has no route to the pods of another node.",
        cause="The CNI agent is down, or another program deleted the route.",
        finds=find_in_snapshot(Observations, _find_nodes_without_route),
        object="Node *",
        about=("networking/cni",),
        reproduce="clusterspec lab run --profile conformance --fault pod_route_missing",
    ),
    KnownIssue(
        slug="apiserver-to-pod-blocked",
        symptom="Webhooks time out and aggregated APIs are unavailable, although pods reach each other.",
        cause="One worker's pod CIDR has no route from any control-plane node.",
        remediation="Allow traffic from nodes to pods. In Cilium, check hostLegacyRouting, endpointRoutes and "
        "socketLB.",
        matches=match_snapshot(Observations, _are_pods_unreachable_from_api),
        object="PodNetwork {cluster.pod_network}",
        about=(
            "pod-to-pod[a pod on the first control-plane node, second control-plane node]",
            "pod-to-pod",
        ),
        reproduce="clusterspec lab run --profile conformance --fault pods_closed_to_the_api",
    ),
    KnownIssue(
        slug="pods-filtered",
        symptom="Connections between some pods time out.",
        observation="A request to a pod timed out, although all pod routes exist.",
        cause="A NetworkPolicy or a stale firewall rule on a node drops the traffic.",
        remediation="Find the rule that drops the traffic: check the packet counters of iptables, nftables and the "
        "CNI policies on the node.",
        matches=_is_traffic_filtered,
        object="PodNetwork {cluster.pod_network}",
        about=(
            "pod-to-pod[a pod on the first worker, second worker]",
            "pod-to-pod[a pod on the first worker, first control-plane node]",
            "pod-to-pod[a pod on the first control-plane node, second worker]",
            "pod-to-pod[a pod on the first control-plane node, second control-plane node]",
        ),
        reproduce="clusterspec lab run --profile conformance --fault pods_of_a_node_isolated",
    ),
    KnownIssue(
        slug="pod-range-outside",
        symptom="The pods on one node have no inbound or outbound connectivity.",
        observation="The node's pod CIDR is outside the pod network (cluster.pod_network).",
        cause="The node was registered manually or with an outdated configuration.",
        remediation=(
            "Check cluster.pod_network in the inventory. Only if it is right, drain the node, delete the Node "
            "object, and let it register again."
        ),
        finds=find_in_snapshot(nodes.Observations, _find_wrong_pod_cidrs),
        object="Node *",
        about=("networking/cni",),
        reproduce="clusterspec lab run --profile conformance --fault pod_range_outside",
    ),
    KnownIssue(
        slug="kubeproxy-replacement-off",
        symptom="Cluster IPs and NodePorts do not work on a node, although pod IPs do.",
        cause="kube-proxy is not running on at least one node.",
        remediation="Run kube-proxy, or the CNI's replacement, on every node.",
        matches=_is_kube_proxy_down,
        object="NodeService kube-proxy",
        reproduce="clusterspec lab run --profile conformance --fault kube_proxy_stopped",
    ),
    KnownIssue(
        slug="flux-manages-cni",
        symptom="After a reconciliation workers stay NotReady, and image pulls fail.",
        matches=has_violation,
        finds=find_in_facts(Object, lambda resource: resource.gitops),
        object="*",
        about=("decision-cni-by-terraform",),
        reproduce="clusterspec lab run --profile conformance --fault cni_owned_by_gitops",
    ),
    KnownIssue(
        slug="metallb-announces-lxc",
        symptom="The EXTERNAL-IP of a Service is reachable only from inside the cluster.",
        cause=(
            "The interface list of the L2Advertisement does not include the node interface from the "
            "inventory."
        ),
        remediation="Add the nodes' interface to the L2Advertisement.",
        inspection="Run `{describe}`, and compare its interfaces with `ip link` on a node.",
        finds=find_in_snapshot(Observations, _find_wrong_interfaces),
        object="L2Advertisement {services.metallb.namespace}/*",
        reproduce="clusterspec lab run --profile conformance --fault announced_on_no_card",
    ),
    KnownIssue(
        slug="address-pool-drift",
        symptom="Services get no external IP although addresses are free, or get an unexpected one.",
        cause="The name or the ranges of the address pool differ from the inventory.",
        remediation="Set the pool's ranges to match the inventory, or correct the inventory.",
        matches=match_violation("ranges"),
        finds=find_in_snapshot(Observations, _find_drifted_pools),
        about=("decision-pools-exact",),
        reproduce="clusterspec lab run --profile conformance --fault pool_changed",
    ),
    KnownIssue(
        slug="pool-outside-route",
        symptom="A Service is reachable from the local network, but not from the VPS.",
        cause="The load balancer address pool contains addresses outside the advertised tailnet route.",
        remediation="Advertise a tailnet route that covers all load balancer address pools, or shrink the pool.",
        matches=has_violation,
        finds=find_in_snapshot(Observations, _find_pools_outside_route),
        about=("decision-routes-cover-pools",),
        reproduce="clusterspec lab run --profile conformance --fault pool_outgrown",
    ),
    KnownIssue(
        slug="reserved-pool-open",
        symptom="Another Service has taken the address of the ingress controller, and every website is down.",
        cause="The autoAssign setting of the IPAddressPool differs from the inventory.",
        remediation="Set autoAssign to match the inventory: false for reserved pools, true for the shared pool.",
        matches=match_violation("auto-assign"),
        finds=find_in_snapshot(Observations, _find_wrong_auto_assign),
        about=("decision-pools-exact",),
        reproduce="clusterspec lab run --profile conformance --fault reserved_pools_given_away",
    ),
    KnownIssue(
        slug="dns-forward-loop",
        symptom="Pods can resolve Services, but not public hostnames.",
        inspection="Run `{describe}`, and read the log of the cluster DNS.",
        matches=_has_dns_loop,
        object="ConfigMap {services.coredns.namespace}/coredns",
        reproduce="clusterspec lab run --profile conformance --fault cluster_dns_asks_itself",
    ),
    inspection="Run `kubectl get nodes -o wide`, and read the log of the CNI's agent.",
)
