"""Simulate whether pods could be rescheduled, and the effects of losing one node."""

from collections import Counter, defaultdict
from collections.abc import Iterator, Mapping, Sequence

from clusterspec.check.health.fields import PodIndex, to_single_line
from clusterspec.check.health.nodes import roles
from clusterspec.check.health.nodes.optional_nodes import is_offline_optional_node
from clusterspec.check.health.scheduling import node_fit
from clusterspec.check.health.scheduling.pod_templates import pod_templates
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.core.findings.finding import Evidence, Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.core.findings.rule import Rule
from clusterspec.core.jsonobjects import JsonObject, get_list, get_mapping
from clusterspec.core.kube.fields import labels_of, occupies_node
from clusterspec.core.kube.objects import without_test_objects
from clusterspec.core.kube.pods import list_pvc_names
from clusterspec.core.text import join_with_and, pluralize
from clusterspec.probes.recovery import scheduler
from clusterspec.probes.recovery.scheduler import Pod, SimulatedCluster
from clusterspec.probes.recovery.templates import Template

NEXT_ROLLOUT_BLOCKED = Rule(
    "NextRolloutBlocked",
    summary="A Deployment's rolling update needs an extra pod, but no node could run it.",
    remediation="Set maxUnavailable to 1, or the strategy to Recreate.",
    failing="The only pod of a Deployment has a host port on the only node.",
    harmless="The same Deployment has the strategy Recreate.",
    check="scheduling",
    needs=("Node", "Pod"),
    permanent=True,
)
RESIZE_INFEASIBLE = Rule(
    "ResizeInfeasible",
    summary="The kubelet refuses to resize a pod in place, so it keeps its former resources.",
    remediation="Lower the requests, or set the resources in the pod template so that the pod is rescheduled.",
    failing="A pod was resized to more memory than its node has.",
    harmless="A resize is only deferred until its node has room.",
    check="scheduling",
    needs=("Pod",),
    permanent=True,
)
ALL_ON_ONE_NODE = Rule(
    "AllOnOneNode",
    summary="All pods of a replicated workload, or of the cluster's DNS, are on one of several nodes.",
    remediation="Add topologySpreadConstraints to the workload, then restart it.",
    failing="Both pods of a Deployment are on the same node in a two-node cluster.",
    harmless="Both pods of a Deployment are on the only node.",
    check="spreading",
    needs=("Node", "Pod"),
    permanent=True,
)
QUORUM_ON_ONE_NODE = Rule(
    "QuorumOnOneNode",
    summary="Losing one node would leave a StatefulSet without a majority of its pods.",
    remediation="Add topologySpreadConstraints to the workload, then restart it.",
    failing="Two of three pods are on one node.",
    harmless="Three pods are on three nodes.",
    check="spreading",
    needs=("Node", "Pod"),
    permanent=True,
)
NEXT_POD_UNSCHEDULABLE = Rule(
    "NextPodUnschedulable",
    summary="According to the scheduler's filters, no node would accept a workload's next pod.",
    remediation="Provide a node that meets the pod's requirements, or change the pod template.",
    failing="A CronJob selects a label that no node has.",
    harmless="A workload runs on tainted nodes, and its RuntimeClass adds the toleration.",
    check="scheduling",
    needs=("Node", "Pod"),
    permanent=True,
)
NO_SPARE_CAPACITY = Rule(
    "NoSpareCapacity",
    summary="If one node fails, the other nodes lack the capacity for its pods.",
    remediation="Add node capacity, or lower the pods' resource requests.",
    failing="Each of two nodes has a pod that requests three quarters of its memory.",
    harmless="The pod is pinned to its node and is not expected to move.",
    check="spreading",
    needs=("Node", "Pod"),
    permanent=True,
)

_SMALLEST_QUORUM = 3
_AUTOSCALER_STATUS = Ref("ConfigMap", "kube-system", "cluster-autoscaler-status")


def analyze_further(snapshot: Snapshot, _known: Sequence[Finding]) -> Iterator[Finding]:
    """Yield the scheduling findings that are always checked. The remaining rules run only in a scenario."""
    yield from check_rescheduling(snapshot)
    yield from find_infeasible_resizes(snapshot)


def check_rescheduling(snapshot: Snapshot) -> Iterator[Finding]:
    """Report workloads whose pods could not be rescheduled.

    For each workload, the simulation removes the running pods and places all replicas again, then any surge pod.
    If a taint on a pod's current node is the cause, that node is reported instead.
    """
    if snapshot.namespace or not snapshot.of("Node"):
        return
    # Simulate all nodes as up. A node that is down is reported separately or is allowed to be offline, and its
    # not-ready taints are removed when it returns.
    cluster = SimulatedCluster(
        snapshot.derived(without_test_objects), returning={node.name for node in snapshot.of("Node")}
    )
    stranded = defaultdict[tuple[str, str], list[Ref]](list)  # workloads by (node, taint)
    for workload, template in snapshot.derived(pod_templates).items():
        if not _can_be_simulated(snapshot, workload, template):
            continue
        running_pods = _list_running_pods(snapshot, workload)
        admitted = _apply_admission(snapshot, template, running_pods)
        pods = [
            Pod.of(workload.namespace, admitted, template.claims(number))
            for number in range(template.replicas)
        ]
        cluster.begin(running_pods)
        reasons = next((refused for pod in pods if (refused := cluster.place(pod))), dict[str, str]())
        current_nodes = (pod["spec"]["nodeName"] for pod in running_pods)
        tainted = [node for node in current_nodes if reasons.get(node, "").startswith(scheduler.TAINT)]
        if tainted:
            stranded[tainted[0], reasons[tainted[0]]].append(workload)
        elif reasons:
            message = "a new pod could not be scheduled on any node"
            yield _report_no_node(snapshot, NEXT_POD_UNSCHEDULABLE, workload, message, reasons)
        elif _surges_first(template) and (reasons := cluster.place(pods[0])):
            message = "its next rolling update needs an extra pod, which no node would accept"
            yield _report_no_node(snapshot, NEXT_ROLLOUT_BLOCKED, workload, message, reasons)
    for (node, taint), workloads in stranded.items():
        yield _report_stranded_workloads(snapshot, Ref("Node", "", node), taint, workloads)


def _can_be_simulated(snapshot: Snapshot, workload: Ref, template: Template) -> bool:
    """Whether the snapshot has all scheduler inputs and no pod is Pending (which is reported elsewhere)."""
    pods = [pod for _, pod in snapshot.derived(PodIndex).alive(workload)]
    current_nodes = (Ref("Node", "", pod["spec"]["nodeName"]) for pod in pods if occupies_node(pod))
    runtime_class = template.spec.get("runtimeClassName")
    pod_affinity_terms = get_list(
        template.spec, "affinity", "podAffinity", "requiredDuringSchedulingIgnoredDuringExecution"
    )
    namespaces = (
        workload.namespace,
        *(name for term in pod_affinity_terms for name in term.get("namespaces") or ()),
    )
    return (
        template.replicas > 0
        and all(snapshot.knows("Pod", namespace) for namespace in namespaces)
        and all(current_node in snapshot.objects for current_node in current_nodes)
        and (not runtime_class or Ref("RuntimeClass", "", runtime_class) in snapshot.objects)
        and all(get_mapping(pod, "status").get("phase") != "Pending" for pod in pods)
    )


def _list_running_pods(snapshot: Snapshot, workload: Ref) -> list[JsonObject]:
    return [pod for _, pod in snapshot.derived(PodIndex).alive(workload) if occupies_node(pod)]


def _apply_admission(
    snapshot: Snapshot, template: Template, running_pods: Sequence[JsonObject]
) -> JsonObject:
    runtime_class = snapshot.get(Ref("RuntimeClass", "", template.spec.get("runtimeClassName") or ""))
    return scheduler.apply_admission_defaults(template.pod, runtime_class, running_pods[:1])


def _surges_first(template: Template) -> bool:
    """Whether the workload is a Deployment whose maxUnavailable rounds down to 0."""
    update = get_mapping(template.item, "spec", "strategy", "rollingUpdate")
    if not update or str(update.get("maxSurge")).rstrip("%") == "0":
        return False
    max_unavailable = str(update.get("maxUnavailable", "25%"))
    if max_unavailable.endswith("%"):
        return int(max_unavailable[:-1]) * template.replicas // 100 == 0
    return int(max_unavailable) == 0


def _format_reasons(reasons: Mapping[str, str]) -> str:
    nodes = defaultdict[str, list[str]](list)
    for node, reason in sorted(reasons.items()):
        nodes[reason].append(node)
    return "; ".join(f"{join_with_and(names)}: {reason}" for reason, names in nodes.items())


def _report_no_node(
    snapshot: Snapshot, rule: Rule, workload: Ref, message: str, reasons: Mapping[str, str]
) -> Finding:
    # The cluster autoscaler or Karpenter may add a node that accepts it.
    has_autoscaler = _AUTOSCALER_STATUS in snapshot.objects or bool(snapshot.of("NodePool"))
    level = "warning" if has_autoscaler else "problem"
    return Finding.of(
        rule, workload, f"{message} ({_format_reasons(reasons)})", level=level, latent=True, aside=True
    )


def _report_stranded_workloads(
    snapshot: Snapshot, node: Ref, taint: str, workloads: Sequence[Ref]
) -> Finding:
    if taint == scheduler.CORDONED:
        remediation = roles.advice_on_cordon(snapshot, node)
    elif node_fit.is_state_taint(taint.removeprefix(scheduler.TAINT)):
        remediation = f"`{node.kubectl('describe')}`"
    else:
        remediation = roles.advice_on_taint(snapshot, node)
    return Finding.of(
        NEXT_POD_UNSCHEDULABLE,
        node,
        (
            f"no other node accepts the pods of {join_with_and([*map(str, workloads)])}, and they would not "
            f"be rescheduled: {taint}"
        ),
        remediation=remediation,
        related=workloads,
        latent=True,
        aside=True,
    )


def find_infeasible_resizes(snapshot: Snapshot) -> Iterator[Finding]:
    """Report the workloads with a pod whose in-place resize the kubelet rejected as infeasible."""
    for ref, pod in snapshot.of("Pod").items():
        if occupies_node(pod) and (refusal := scheduler.infeasible_resize(pod)):
            detail = f": {to_single_line(refusal['message'])}" if refusal.get("message") else ""
            yield Finding.of(
                RESIZE_INFEASIBLE,
                snapshot.derived(PodIndex).top(ref),
                f"the node {pod['spec']['nodeName']} cannot resize {ref}{detail}",
                related=(ref,),
                since=str(refusal.get("lastTransitionTime") or ""),
                latent=True,
                aside=True,
            )


def check_node_loss(snapshot: Snapshot) -> Iterator[Finding]:
    """Report replicated workloads that depend on one node, and nodes whose pods would not fit elsewhere."""
    present = [node for node in snapshot.of("Node") if not is_offline_optional_node(snapshot, node)]
    movable = defaultdict[str, list[tuple[Ref, Pod]]](list)
    for workload, template in snapshot.derived(pod_templates).items():
        running_pods = _list_running_pods(snapshot, workload) if workload.kind != "CronJob" else []
        if len(present) > 1:
            yield from _check_spread(workload, template, running_pods)
        for pod in running_pods if template.replicas else ():
            replacement = Pod.of(
                workload.namespace,
                _apply_admission(snapshot, template, running_pods),
                list_pvc_names(pod["spec"]),
            )
            movable[pod["spec"]["nodeName"]].append((workload, replacement))
    cluster = SimulatedCluster(snapshot.derived(without_test_objects))
    for node in present:
        cluster.begin((), lost=node.name)
        unplaced: list[Evidence] = []
        for workload, replacement in sorted(
            movable[node.name], key=lambda pair: -pair[1].requests.get("memory", 0)
        ):
            reasons = cluster.place(replacement)
            # Only lack of capacity counts: a pod that is pinned to its node is not expected to move.
            if any(reason.startswith(scheduler.INSUFFICIENT) for reason in reasons.values()):
                unplaced.append(Evidence(str(workload), _format_reasons(reasons)))
        if unplaced:
            message = f"if this node fails, the other nodes have no room for {len(unplaced)} of its pods"
            yield Finding.of(NO_SPARE_CAPACITY, node, message, *unplaced)


def _check_spread(workload: Ref, template: Template, running_pods: Sequence[JsonObject]) -> Iterator[Finding]:
    nodes, replicas = Counter(pod["spec"]["nodeName"] for pod in running_pods), template.replicas
    # High availability is expected of workloads with several replicas, and of the cluster DNS.
    if not nodes or (replicas <= 1 and labels_of(template.pod).get("k8s-app") != "kube-dns"):
        return
    node, pod_count = nodes.most_common(1)[0]
    if len(nodes) == 1:
        yield Finding.of(
            ALL_ON_ONE_NODE, workload, f"it has {pluralize(pod_count, 'pod')}, all on the node {node}"
        )
    elif (
        workload.kind == "StatefulSet"
        and replicas >= _SMALLEST_QUORUM
        and replicas - pod_count <= replicas // 2
    ):
        message = (
            f"{pod_count} of its {replicas} pods are on the node {node}, so losing that node would leave no "
            "majority"
        )
        yield Finding.of(QUORUM_ON_ONE_NODE, workload, message)
