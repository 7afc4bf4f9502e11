"""Known causes of nodes that are powered off, NotReady, or different from the inventory."""

from clusterspec.check.diagnosis import messages
from clusterspec.check.diagnosis.chapters.nodes import READY, Observations, get_ready_status
from clusterspec.check.diagnosis.known_issue import (
    Evidence,
    KnownIssue,
    define_issues,
    find_in_snapshot,
    has_violation,
    match_snapshot,
)
from clusterspec.check.diagnosis.snapshot import value_or
from clusterspec.check.health.nodes import roles as node_roles
from clusterspec.core.kube.ports import KUBELET_PORT
from clusterspec.probes.cluster.kubeobjects import Pod
from clusterspec.probes.nameservers.resolvers import Resolver
from clusterspec.probes.network.tcp import Connected
from clusterspec.probes.nodes.supervised import NodeService, ServiceState
from clusterspec.probes.outcomes import Refused
from clusterspec.probes.web.http import Response
from clusterspec.target.inventory.cluster import CONTROLPLANE

UNAUTHORIZED = 401
CONTROL_PLANE_ROLE = "control-plane"
TRANSIENT_TAINTS = frozenset(
    f"node.kubernetes.io/{reason}=:NoSchedule"
    for reason in ("unschedulable", "disk-pressure", "memory-pressure", "pid-pressure")
)
"""Temporary taints that Kubernetes manages itself, for example on cordoned nodes."""
SYSCTL_FORBIDDEN = "SysctlForbidden"
MINUTE = 60


def _find_unready_nodes(snapshot: Observations) -> set[str]:
    return {node.name for node in value_or(snapshot.nodes, ()) if get_ready_status(node) != READY}


def _find_powered_off_nodes(snapshot: Observations) -> list[str]:
    """Return the powered-off nodes. Optional nodes, such as laptops, are skipped so they do not mask other causes."""
    return sorted(snapshot.off - value_or(snapshot.optional, frozenset[str]()))


def _find_hung_kubelets(snapshot: Observations) -> list[str]:
    """Return the NotReady nodes whose kubelet accepts connections but does not respond."""
    kubelets = value_or(snapshot.kubelets, {})
    return sorted(name for name in _find_unready_nodes(snapshot) if isinstance(kubelets.get(name), Connected))


def _can_reach_any_kubelet(snapshot: Observations) -> bool:
    """Return whether any kubelet is reachable. If none is, a firewall may be blocking the port on all nodes."""
    return any(
        isinstance(response, Response | Connected) for response in value_or(snapshot.kubelets, {}).values()
    )


def _kubelet_is_stopped(snapshot: Observations, name: str) -> bool:
    service = snapshot.program(name, "kubelet")
    return service is not None and service.state is not ServiceState.RUNNING


def _find_ready_nodes_without_kubelet(snapshot: Observations) -> list[str]:
    """Return the Ready nodes whose kubelet is stopped, or refuses connections that other kubelets accept."""
    kubelets = value_or(snapshot.kubelets, {})

    def is_kubelet_down(name: str) -> bool:
        if snapshot.program(name, "kubelet"):
            return _kubelet_is_stopped(snapshot, name)
        return isinstance(kubelets.get(name), Refused) and _can_reach_any_kubelet(snapshot)

    return [
        node.name
        for node in value_or(snapshot.nodes, ())
        if get_ready_status(node) == READY and is_kubelet_down(node.name)
    ]


def _are_kubelets_confirmed_stopped(snapshot: Observations) -> bool:
    return all(_kubelet_is_stopped(snapshot, name) for name in _find_ready_nodes_without_kubelet(snapshot))


def _only_workers_are_cordoned(snapshot: Observations) -> bool:
    """Return whether all cordoned nodes are workers.

    A control-plane node may be cordoned on purpose, to keep workloads off it.
    """
    cordoned = [node for node in value_or(snapshot.nodes, ()) if not node.schedulable]
    roles = ((f"node-role.kubernetes.io/{role}", "") for node in cordoned for role in node.roles)
    taints = (taint.rpartition(":")[0].split("=", 1) for node in cordoned for taint in node.taints)
    return not any(node_roles.is_reservation_marker(*mark) for mark in (*roles, *taints))


def _find_anonymous_kubelets(evidence: Evidence) -> list[str]:
    """Return the kubelets that respond to an unauthenticated request with a status other than 401.

    The scenario's own responses are included, because the snapshot's request can time out on a busy node.
    """
    responses = {
        name: response for name, response in evidence.named(Response).items() if response.port == KUBELET_PORT
    }
    if snapshot := evidence.snapshot(Observations):
        snapshot_responses = value_or(snapshot.kubelets, {}).items()
        responses |= {
            name: response for name, response in snapshot_responses if isinstance(response, Response)
        }
    return [name for name, response in responses.items() if response.status != UNAUTHORIZED]


def _find_address_mismatches(snapshot: Observations) -> list[str]:
    """Return the nodes whose registered address differs from the inventory."""
    return [node.name for planned, node in snapshot.pairs if node.ipv4 != (str(planned.address),)]


def _find_extra_addresses(snapshot: Observations) -> list[str]:
    """Return the nodes with multiple IPv4 addresses on one interface, not counting the API VIP.

    The loopback interface is skipped because the Talos DNS cache adds an address to it.
    """
    vip = {plan.vip} if (plan := value_or(snapshot.plan, None)) else set[str]()
    interfaces = (
        (name, interface)
        for name, node_interfaces in value_or(snapshot.interfaces, {}).items()
        for interface in node_interfaces
    )
    return [
        name for name, interface in interfaces if interface.name != "lo" and len({*interface.ipv4} - vip) > 1
    ]


def _find_role_mismatches(snapshot: Observations) -> list[str]:
    """Return the nodes whose role or taints differ from the inventory, provided that all nodes are Ready."""
    if _find_unready_nodes(snapshot):
        return []  # a NotReady node has other taints
    mismatches: list[str] = []
    for planned, node in snapshot.pairs:
        is_control_plane = planned.role == CONTROLPLANE
        has_role = CONTROL_PLANE_ROLE in node.roles
        has_lasting_taint = not TRANSIENT_TAINTS.issuperset(node.taints)
        if has_role != is_control_plane or has_lasting_taint != is_control_plane:
            mismatches.append(node.name)
    return mismatches


def _find_cordoned_nodes(snapshot: Observations) -> list[str]:
    """Return the Ready nodes that are unschedulable."""
    return [
        node.name
        for node in value_or(snapshot.nodes, ())
        if get_ready_status(node) == READY and not node.schedulable
    ]


def _find_version_mismatches(snapshot: Observations) -> list[str]:
    """Return the nodes whose kubelet version differs from the inventory."""
    plan = value_or(snapshot.plan, None)
    return [
        node.name for node in value_or(snapshot.nodes, ()) if plan and node.kubelet_version != plan.version
    ]


def _find_name_mismatches(snapshot: Observations) -> list[str]:
    """Return the nodes that exist only in the cluster or only in the inventory."""
    plan, actual_names = value_or(snapshot.plan, None), {node.name for node in value_or(snapshot.nodes, ())}
    return sorted(actual_names ^ {node.name for node in plan.nodes}) if plan and actual_names else []


def _find_skewed_clocks(snapshot: Observations) -> list[str]:
    """Return the nodes whose clock is off by more than a minute."""
    clocks = value_or(snapshot.clocks, {}).items()
    return [name for name, offset in clocks if abs(offset.seconds) - offset.uncertainty > MINUTE]


def _find_rejected_sysctls(evidence: Evidence) -> list[str]:
    """Return the nodes that rejected a pod with SysctlForbidden although the inventory allows its sysctls."""
    snapshot = evidence.snapshot(Observations)
    plan = value_or(snapshot.plan, None) if snapshot else None
    refused = (pod for pod in evidence.facts(Pod) if pod.sysctls and pod.reason == SYSCTL_FORBIDDEN)
    return [pod.node for pod in refused if plan and {*pod.sysctls} <= plan.sysctls]


def _find_unexpected_sysctls(evidence: Evidence) -> list[str]:
    """Return the nodes that run a pod with a sysctl that the inventory does not allow."""
    snapshot = evidence.snapshot(Observations)
    plan = value_or(snapshot.plan, None) if snapshot else None
    return [pod.node for pod in evidence.facts(Pod) if plan and pod.ready and {*pod.sysctls} - plan.sysctls]


def _find_restarted_services(evidence: Evidence) -> list[NodeService]:
    """Return the node services that were restarted, provided that all services are healthy now."""
    services = evidence.facts(NodeService)
    if not all(service.well for service in services):
        return []
    return [service for service in services if service.restarts]


def _find_nodes_under_pressure(snapshot: Observations) -> list[str]:
    """Return the Ready nodes that report a problem condition, such as DiskPressure."""
    ready_nodes = (node for node in value_or(snapshot.nodes, ()) if get_ready_status(node) == READY)
    return [
        node.name
        for node in ready_nodes
        for condition in node.conditions
        if condition.type != "Ready" and condition.status == "True"
    ]


def _find_in_cluster_resolvers(evidence: Evidence) -> list[str]:
    """Return the nodes' DNS resolvers that are Services or pods inside the cluster."""
    snapshot = evidence.snapshot(Observations)
    plan = value_or(snapshot.plan, None) if snapshot else None
    return [resolver.address for resolver in evidence.facts(Resolver) if plan and resolver.is_in(plan.own)]


KNOWN_ISSUES = define_issues(
    "Node *",
    KnownIssue(
        slug="node-powered-off",
        symptom="A node is NotReady and unreachable, and its pods are gone.",
        observation="The node has stopped reporting its status, and its address is unreachable.",
        cause="The machine has lost power or network, or its kernel crashed.",
        finds=find_in_snapshot(Observations, _find_powered_off_nodes),
        about=("*", "ingress-node-lost"),
        underlies=True,
        confirms=match_snapshot(Observations, _can_reach_any_kubelet),
        reproduce="clusterspec lab run --profile conformance --fault worker_powered_off",
    ),
    KnownIssue(
        slug="kubelet-hangs",
        symptom="A node is NotReady although its pods run; no pod starts there, and kubectl exec hangs.",
        observation="The node is not Ready, and its kubelet accepts connections but does not respond.",
        cause="The kubelet is deadlocked or paused, or a disk has failed.",
        finds=find_in_snapshot(Observations, _find_hung_kubelets),
        about=("*",),
        underlies=True,
        reproduce="clusterspec lab run --profile conformance --fault kubelet_paused",
    ),
    KnownIssue(
        slug="zombie-kubelet",
        symptom="A node is Ready, but new pods on it stay Pending or in ContainerCreating.",
        observation="The node is Ready, but its kubelet service is stopped or refuses connections.",
        cause="After a containerd crash, an orphaned kubelet still renews the node's lease.",
        inspection="On {name}, check that the kubelet is running. A firewall may just be blocking the workstation.",
        finds=find_in_snapshot(Observations, _find_ready_nodes_without_kubelet),
        about=("*",),
        confirms=match_snapshot(Observations, _are_kubelets_confirmed_stopped),
        reproduce="clusterspec lab run --profile conformance --fault kubelet_undead",
    ),
    KnownIssue(
        slug="anonymous-kubelet",
        symptom="Any client in the network can list a node's pods, read their logs and execute commands in them.",
        observation="The kubelet did not reject an unauthenticated request with HTTP 401.",
        cause="Anonymous authentication is enabled.",
        remediation="Set authentication.anonymous.enabled: false and authorization.mode: Webhook.",
        finds=_find_anonymous_kubelets,
        reproduce="clusterspec lab run --profile conformance --fault kubelet_open",
    ),
    KnownIssue(
        slug="worker-dual-ip",
        symptom="A node has two IPv4 addresses on its network card, and is sometimes reached by the wrong one.",
        observation="A network interface of the node has more than one IPv4 address, not counting the API VIP.",
        cause="The interface has both a static and a DHCP address, or an old address was not removed.",
        remediation="Remove the address that is not in the inventory, and disable DHCP on the interface.",
        matches=has_violation,
        finds=find_in_snapshot(Observations, _find_extra_addresses),
        about=("decision-workers-without-dhcp",),
        reproduce="clusterspec lab run --profile conformance --fault extra_address_on_interface",
    ),
    KnownIssue(
        slug="static-ip-lost",
        symptom="A node is registered with an unexpected address that its certificates and routes do not cover.",
        observation="The node is registered with a different address than the inventory specifies.",
        cause="The node lost its static network configuration (META key 10 on Talos) and uses DHCP.",
        describes=messages.describe_node_addresses,
        remediation=(
            "If the inventory has the right address, restore the node's static configuration; else correct the "
            "inventory."
        ),
        finds=find_in_snapshot(Observations, _find_address_mismatches),
        reproduce="clusterspec lab run --profile conformance --fault node_address_changed",
    ),
    KnownIssue(
        slug="node-cordoned",
        symptom="New pods stay Pending although their node is Ready; running pods are not affected.",
        cause="The node is cordoned (spec.unschedulable).",
        remediation="Run `kubectl uncordon` for the node once its maintenance is finished.",
        finds=find_in_snapshot(Observations, _find_cordoned_nodes),
        confirms=match_snapshot(Observations, _only_workers_are_cordoned),
        reproduce="clusterspec lab run --profile conformance --fault node_cordoned",
    ),
    KnownIssue(
        slug="node-role-missing",
        symptom="A control-plane node lacks its role or runs ordinary workloads, or a worker has a NoSchedule taint.",
        cause="The node's role label or taints do not match its role in the inventory.",
        remediation=(
            "Set the node label and taint to match its role in the inventory, using `kubectl label` and `kubectl "
            "taint`."
        ),
        finds=find_in_snapshot(Observations, _find_role_mismatches),
        reproduce="clusterspec lab run --profile conformance --fault node_role_missing",
    ),
    KnownIssue(
        slug="kubelet-version-skew",
        symptom="One node runs a different Kubernetes version than the others.",
        observation="The kubelet version differs from the inventory.",
        cause="An upgrade is incomplete, or the node booted an older image.",
        describes=messages.describe_kubelet_versions,
        finds=find_in_snapshot(Observations, _find_version_mismatches),
        reproduce="clusterspec lab run --profile conformance --fault kubelet_of_another_version",
    ),
    KnownIssue(
        slug="node-count-mismatch",
        symptom="The cluster has more or fewer nodes than the inventory, and the bootstrap waits for a missing node.",
        cause="The node is in the cluster but not in the inventory, or the other way around.",
        describes=messages.describe_node_names,
        remediation="Compare `kubectl get nodes` with the inventory: join a missing node, or correct the inventory.",
        inspection="Compare `kubectl get nodes` with the nodes of the inventory.",
        matches=has_violation,
        finds=find_in_snapshot(Observations, _find_name_mismatches),
        about=("nodes/*", "decision-gates-count-nodes", "nodes-ready"),
        unproven="No injectable fault adds a node to the lab or deletes a Node object.",
    ),
    KnownIssue(
        slug="node-clock-off",
        symptom="On one node, certificates are expired or not yet valid, leases are lost, and tokens are refused.",
        observation="The node's clock is off by more than 60 s.",
        cause="The node's time synchronization (NTP) service is down or cannot reach its servers.",
        remediation="Start the time synchronization (NTP) service on the node; `talosctl time` shows the clock offset.",
        inspection="Compare the clock on {name} with another machine's clock.",
        finds=find_in_snapshot(Observations, _find_skewed_clocks),
        about=("identity/*", "nodes/*", "certificates/*"),
        unproven="All lab machines share the host's clock.",
    ),
    KnownIssue(
        slug="unsafe-sysctl-not-allowed",
        symptom="Pods that enable TCP MTU probing fail with SysctlForbidden on a node, or large zone transfers hang.",
        cause=(
            "The kubelet rejected a pod with SysctlForbidden, although the inventory allows the pod's "
            "sysctls."
        ),
        remediation="Add the sysctls in node.unsafe_sysctls to allowedUnsafeSysctls on every kubelet.",
        finds=_find_rejected_sysctls,
        about=("powerdns-mtu-probing",),
        reproduce="clusterspec lab run --profile conformance --fault unsafe_sysctl_not_allowed",
    ),
    KnownIssue(
        slug="every-sysctl-allowed",
        symptom="A pod can set unsafe sysctls that the inventory does not allow.",
        observation="The node runs a pod with a sysctl that the inventory does not allow.",
        cause='allowedUnsafeSysctls contains a pattern such as "net.*".',
        remediation="List each permitted sysctl by name in allowedUnsafeSysctls.",
        finds=_find_unexpected_sysctls,
        reproduce="clusterspec lab run --profile conformance --fault every_sysctl_allowed",
    ),
    KnownIssue(
        slug="program-crashed",
        symptom="All node services are running, but one has been restarted.",
        observation="The service was restarted by its supervisor.",
        cause="The service crashed.",
        remediation="Read the service's log from before the restart.",
        finds=_find_restarted_services,
        object="NodeService *",
        reproduce="clusterspec lab run --profile bootstrap --fault program_crashed",
    ),
    KnownIssue(
        slug="node-under-pressure",
        symptom="Pods are evicted from one node, and no new pod starts there.",
        observation="The node is Ready, but also reports a condition such as MemoryPressure or DiskPressure.",
        cause="The node is low on memory, disk space or process IDs.",
        describes=messages.describe_node_conditions,
        remediation="Free up resources on the node: remove unused images and logs, or move a workload.",
        finds=find_in_snapshot(Observations, _find_nodes_under_pressure),
        reproduce="clusterspec lab run --profile conformance --fault node_under_pressure",
    ),
    KnownIssue(
        slug="node-excluded",
        symptom="A load balancer address moves although its node is healthy, or no node announces it.",
        cause="The node has the label node.kubernetes.io/exclude-from-external-load-balancers.",
        remediation="Remove the label node.kubernetes.io/exclude-from-external-load-balancers from the worker node.",
        finds=find_in_snapshot(
            Observations,
            lambda snapshot: [node for node in value_or(snapshot.nodes, ()) if not node.balanced],
        ),
        reproduce="clusterspec lab run --profile conformance --fault node_excluded",
    ),
    KnownIssue(
        slug="kubelet-read-only-port",
        symptom="Any client in the network can list the pods of a node, including their environment variables.",
        observation="A node accepted a connection on a port that should be closed.",
        cause="The kubelet's readOnlyPort is enabled.",
        remediation="Set readOnlyPort: 0.",
        matches=lambda evidence: bool(evidence.facts(Connected)),
        object="KubeletSetting readOnlyPort",
        reproduce="clusterspec lab run --profile conformance --fault kubelet_port_open",
    ),
    KnownIssue(
        slug="node-without-resolver",
        symptom="Image pulls fail on one node with 'no such host', while its pods resolve hostnames normally.",
        cause="A node uses this DNS resolver, which failed to resolve a public hostname.",
        remediation="Correct the node's resolvers.",
        inspection="Read /etc/resolv.conf on the nodes, and query {name} for a public hostname from there.",
        finds=lambda evidence: [
            resolver.address for resolver in evidence.facts(Resolver) if not resolver.works
        ],
        object="Resolver *",
        reproduce="clusterspec lab run --profile conformance --fault node_without_resolver",
    ),
    KnownIssue(
        slug="resolver-in-cluster",
        symptom="After a power outage, DNS is down; Flux and image pulls fail with 'no such host'.",
        cause="A node uses this DNS resolver, which runs inside the cluster.",
        remediation="Give every node a resolver outside the cluster, and restart the pods of the cluster DNS.",
        inspection="Read /etc/resolv.conf on the nodes, and query {name} for a public hostname from there.",
        finds=_find_in_cluster_resolvers,
        object="Resolver *",
        underlies=True,
        reproduce="clusterspec lab run --profile conformance --fault resolver_in_cluster",
    ),
    inspection="Run `{describe}`.",
)
