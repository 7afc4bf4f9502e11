"""Find nodes without a working pod network, and trace the outage to their CNI plugin."""

import re
from collections.abc import Iterator
from dataclasses import replace

from clusterspec.check.health.fields import (
    PodIndex,
    get_desired_replicas,
    get_pod_template,
    is_ready,
    quote_condition,
    quote_event,
)
from clusterspec.check.health.pods.restarts import (
    OOM_AT_START_PATTERN,
    identify_replica_group,
    list_node_pods,
)
from clusterspec.check.health.references.pods import list_pod_references
from clusterspec.check.health.scheduling.node_fit import node_of
from clusterspec.check.health.scheduling.pending_pods import UNSCHEDULABLE
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.core.findings.rule import Rule
from clusterspec.core.jsonobjects import JsonObject, get_list, get_mapping
from clusterspec.core.kube.conditions import get_condition
from clusterspec.core.kube.pods import list_host_paths

POD_NETWORK_UNAVAILABLE = Rule(
    "PodNetworkUnavailable",
    summary="A node is Ready, but none of its pods gets a sandbox on the pod network.",
    remediation="Check that a CNI plugin is installed and running on the node.",
    failing="The CNI plugin was deleted. Since a reboot, only the pods with `hostNetwork` have started.",
    harmless="The node rebooted seconds ago, and its pods are waiting for the CNI plugin to start.",
    check="workloads",
    grace=45,
    needs=("Pod", "Node"),
)

_SANDBOX_CONDITION = "PodReadyToStartContainers"
_NETWORK_NOT_READY = re.compile(r"NetworkPluginNotReady|NetworkReady=false")
_CNI_STARTUP_TAINT = "node.cilium.io/agent-not-ready"
_IMAGE_PULL_SECONDS = 300
"""The kubelet may not update a new pod's sandbox condition until its images are pulled."""
_STORAGE_SOURCES = ("persistentVolumeClaim", "ephemeral", "csi", "nfs", "iscsi")


def analyze(snapshot: Snapshot) -> Iterator[Finding]:
    """Report each Ready node on which no pod gets a network."""
    yield from snapshot.derived(index_outages).values()


def index_outages(snapshot: Snapshot) -> dict[Ref, Finding]:
    """Return the `PodNetworkUnavailable` finding of each affected node."""
    return {node: finding for node in snapshot.of("Node") for finding in _check_sandboxes(snapshot, node)}


def lacks_sandbox(pod: JsonObject) -> bool:
    """Whether the kubelet reports that it has not finished setting up a pod's volumes and network."""
    return get_condition(pod, _SANDBOX_CONDITION).get("status") == "False"


def _check_sandboxes(snapshot: Snapshot, node: Ref) -> Iterator[Finding]:
    node_ready = get_condition(snapshot.get(node), "Ready")
    ready_seconds = snapshot.age(node_ready.get("lastTransitionTime"))
    if node_ready.get("status") != "True" or ready_seconds < POD_NETWORK_UNAVAILABLE.grace:
        return
    pods = [ref for ref in list_node_pods(snapshot, node) if not _uses_host_network(snapshot.get(ref))]
    if not all(lacks_sandbox(snapshot.get(ref)) for ref in pods):
        return
    stuck_pods = [ref for ref in pods if _waits_only_for_network(snapshot, ref)]
    if len({identify_replica_group(snapshot, ref) for ref in stuck_pods}) <= 1:
        return
    sandbox = get_condition(snapshot.get(stuck_pods[0]), _SANDBOX_CONDITION)
    errors = [
        quote_event(ref, event)
        for ref in stuck_pods
        for event in snapshot.events(ref, "FailedCreatePodSandBox")
    ]
    yield Finding.of(
        POD_NETWORK_UNAVAILABLE,
        node,
        f"none of its {len(pods)} pods on the pod network has a sandbox"
        + (f": {errors[0].text}" if errors else ""),
        *errors[:1],
        quote_condition(stuck_pods[0], sandbox),
        because=find_failing_cni_plugins(snapshot, node),
        needed_by=dict.fromkeys(map(snapshot.derived(PodIndex).top, pods)),
        since=sandbox.get("lastTransitionTime") or "",
    )


def _waits_only_for_network(snapshot: Snapshot, ref: Ref) -> bool:
    """Whether a sandbox is overdue, and volumes, which the kubelet mounts first, cannot be the reason."""
    pod = snapshot.get(ref)
    waiting_seconds = snapshot.age(get_condition(pod, _SANDBOX_CONDITION).get("lastTransitionTime"))
    is_new = get_mapping(pod, "status").get("phase") == "Pending"
    if waiting_seconds < (_IMAGE_PULL_SECONDS if is_new else POD_NETWORK_UNAVAILABLE.grace):
        return False
    if events := snapshot.events(ref, "FailedCreatePodSandBox", "FailedMount", "FailedAttachVolume"):
        return events[0]["reason"] == "FailedCreatePodSandBox" and not OOM_AT_START_PATTERN.search(
            events[0].get("message", "")
        )
    uses_storage = any(
        source in volume for volume in get_list(pod, "spec", "volumes") for source in _STORAGE_SOURCES
    )
    return not uses_storage and not any(
        reference.volume and reference.need == "start" and snapshot.lacks(reference.target)
        for reference in list_pod_references(snapshot, ref.namespace, pod)
    )


def _uses_host_network(pod: JsonObject) -> bool:
    return bool(get_mapping(pod, "spec").get("hostNetwork"))


def is_cni_agent(pod: JsonObject) -> bool:
    """Whether a pod or pod template mounts one of the node's CNI directories."""
    return any("/cni" in path for path in list_host_paths(pod))


def find_failing_cni_plugins(snapshot: Snapshot, node: Ref) -> list[Ref]:
    """Return the workloads of CNI plugins whose pod on this node is not ready or is missing."""
    pods = snapshot.derived(PodIndex)
    agents = {
        pods.top(ref): snapshot.get(ref)
        for ref in list_node_pods(snapshot, node)
        if is_cni_agent(snapshot.get(ref))
    }
    return [workload for workload, pod in agents.items() if not is_ready(pod)] or [
        ref
        for ref, daemon_set in snapshot.of("DaemonSet").items()
        if is_cni_agent(get_pod_template(daemon_set))
        and not any(is_ready(pod) and node_of(pod) == node for _, pod in pods.alive(ref))
        # Some plugins ship a DaemonSet for each architecture, and most of these select no node.
        and (get_desired_replicas(ref, daemon_set) or not agents)
    ]


def is_waiting_for_cni(node: JsonObject) -> bool:
    """Whether a node's kubelet is responsive and reports that the CNI plugin is not ready."""
    ready = get_condition(node, "Ready")
    return ready.get("status") == "False" and bool(_NETWORK_NOT_READY.search(ready.get("message") or ""))


def may_provide_network(snapshot: Snapshot, ref: Ref) -> bool:
    """Whether the pod network may depend on a pod, such as a CNI agent, its operator or kube-proxy."""
    pod = snapshot.get(ref)
    neighbors = snapshot.of("Pod", ref.namespace).values()
    return _uses_host_network(pod) and (ref.namespace == "kube-system" or any(map(is_cni_agent, neighbors)))


def add_cni_causes(snapshot: Snapshot, finding: Finding) -> Finding:
    """Link a node condition or a scheduling failure to the CNI plugin that causes it, if any."""
    if finding.object.kind == "Node" and finding.check == "conditions" and finding.evidence:
        node, quote = snapshot.get(finding.object), finding.evidence[0]
        if is_waiting_for_cni(node) and _NETWORK_NOT_READY.search(quote):
            finding = replace(finding, remediation=POD_NETWORK_UNAVAILABLE.remediation)
        elif "NetworkUnavailable=True" not in quote.source:
            return finding
        nodes = [finding.object]
    elif finding.rule is UNSCHEDULABLE and _CNI_STARTUP_TAINT in " ".join(
        (finding.message, *finding.evidence)
    ):
        finding = replace(
            finding,
            remediation="Check the node's Cilium agent and the Cilium operator, which removes this taint.",
        )
        nodes = [
            ref
            for ref, node in snapshot.of("Node").items()
            if any(taint.get("key") == _CNI_STARTUP_TAINT for taint in get_list(node, "spec", "taints"))
        ]
    else:
        return finding
    plugins = (plugin for ref in nodes for plugin in find_failing_cni_plugins(snapshot, ref))
    return replace(finding, because=tuple(dict.fromkeys((*plugins, *finding.because))))
