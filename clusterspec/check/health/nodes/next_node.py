"""Check whether it is safe to drain and restart any one node.

Only working workloads are checked, because a drain cannot hurt one that is already down. Transient states, such as a
running backup, count only right before a drain (`Expectations.before_drain`).
"""

import re
from collections import Counter
from collections.abc import Callable, Iterable, Iterator, Mapping

from clusterspec.check.health.admission import webhooks
from clusterspec.check.health.backups import plans
from clusterspec.check.health.backups.problems import is_run_stuck
from clusterspec.check.health.causes.walk import list_confirmed_findings
from clusterspec.check.health.fields import (
    PodIndex,
    get_containers,
    get_desired_replicas,
    get_owner,
    is_alive,
    is_ready,
    is_scratch,
    quote_condition,
)
from clusterspec.check.health.nodes import disruption_budgets
from clusterspec.check.health.nodes.drains import BUDGETS_OVERLAP
from clusterspec.check.health.nodes.optional_nodes import is_offline_optional_node
from clusterspec.check.health.nodes.roles import advice_on_cordon, is_control_plane
from clusterspec.check.health.operators.status_conditions import NODE_UNHEALTHY
from clusterspec.check.health.references.missing import KEY_NOT_FOUND
from clusterspec.check.health.scheduling import rescheduling
from clusterspec.check.health.scheduling.node_fit import node_of
from clusterspec.check.health.scheduling.rescheduling import NEXT_POD_UNSCHEDULABLE, NO_SPARE_CAPACITY
from clusterspec.check.health.secrets.unread import list_workload_secrets
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.check.health.storage import redundancy
from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.core.findings.rule import KUBECTL_DESCRIBE, Check, Rule
from clusterspec.core.findings.rules import CORDONED, NOT_FOUND
from clusterspec.core.jsonobjects import mapping_or_empty
from clusterspec.core.kube.conditions import get_condition

SYSTEM_POD_NOT_READY = Rule(
    "SystemPodNotReady",
    summary="Before a drain: a static pod, such as etcd, or a critical DaemonSet pod is not ready.",
    remediation=f"Wait for the pod, or find out why it is not ready: {KUBECTL_DESCRIBE}",
    failing="The node that was upgraded last is Ready, but its etcd member is not.",
    harmless="The pod of an ordinary DaemonSet is not ready.",
    check="in-service",
    needs=("Node", "Pod"),
)
LAST_REPLICA = Rule(
    "LastReplica",
    summary="Before a drain: a workload is degraded, and draining one node would cost it its last ready pods "
    "or its quorum.",
    remediation="Fix the workload's unready pods before you drain a node.",
    failing="Two of the three pods of a StatefulSet are ready.",
    harmless="None of a workload's pods is ready, so a drain changes nothing.",
    check="evictions",
    needs=("Pod",),
)
BACKUP_RUNNING = Rule(
    "BackupRunning",
    summary="Before a drain: a backup is in progress and would be interrupted.",
    remediation="Wait for the backup to finish.",
    failing="A Velero Backup is in progress, and a node is about to be drained.",
    harmless="A backup is in progress during an ordinary nightly run.",
    check="running-backups",
)
VERSION_SKEW = Rule(
    "VersionSkew",
    summary="A kubelet is newer than an API server or over three minor versions older, or API servers differ "
    "by more than one.",
    remediation="Upgrade the control plane first, by one minor version at a time.",
    failing="A worker was upgraded before the control plane.",
    harmless="One of three control-plane nodes is one minor version ahead.",
    check="skew",
    needs=("Node",),
    permanent=True,
)

_MIN_QUORUM_SIZE = 3
_MAX_KUBELET_SKEW = 3
"""Minor versions by which a kubelet may lag the API server: kubernetes.io/releases/version-skew-policy."""
# v1.34.3+k3s1; registry.k8s.io/kube-apiserver:v1.34.3@sha256:…
_MINOR = re.compile(r"(?:^|:)v1\.(\d+)\.")
_NEEDED_AT_START = frozenset({"ConfigMap", "Secret", "ServiceAccount", "PriorityClass", "RuntimeClass"})


def _list_expected_nodes(snapshot: Snapshot) -> list[Ref]:
    """Return all nodes except those that are offline and allowed to be."""
    return [node for node in snapshot.of("Node") if not is_offline_optional_node(snapshot, node)]


def find_out_of_service_nodes(snapshot: Snapshot) -> Iterator[Finding]:
    """Report nodes that could not take over pods: unhealthy, cordoned, or with an unready system pod."""
    for node in _list_expected_nodes(snapshot):
        item = snapshot.get(node)
        ready = get_condition(item, "Ready")
        if ready.get("status") != "True":
            # No grace period applies: a node that has just restarted is not back in service yet.
            yield Finding.of(
                NODE_UNHEALTHY, node, "it is not Ready", quote_condition(node, ready), reason="NotReady"
            )
        elif mapping_or_empty(item, "spec").get("unschedulable"):
            remediation = advice_on_cordon(snapshot, node)
            yield Finding.of(
                CORDONED, node, "it is cordoned, so no new pods are scheduled on it", remediation=remediation
            )
    yield from (finding for finding in list_confirmed_findings(snapshot) if finding.rule is NODE_UNHEALTHY)
    if snapshot.expectations.before_drain:
        yield from _check_system_pods(snapshot)


def _check_system_pods(snapshot: Snapshot) -> Iterator[Finding]:
    """Report unready static pods (etcd, control plane) and critical DaemonSet pods (network, storage)."""
    present = set(_list_expected_nodes(snapshot))
    for ref, pod in snapshot.of("Pod").items():
        owner_ref, node = get_owner(snapshot, ref), node_of(pod)
        is_critical = mapping_or_empty(pod, "spec").get("priorityClassName") == "system-node-critical"
        is_system_pod = owner_ref and (
            owner_ref.kind == "Node" or (owner_ref.kind == "DaemonSet" and is_critical)
        )
        if is_system_pod and node in present and is_alive(pod) and not is_ready(pod):
            workload = snapshot.derived(PodIndex).top(ref)
            message = f"its {ref} is not ready"
            yield Finding.of(SYSTEM_POD_NOT_READY, node, message, related=(ref,), because=(workload,))


def find_unsafe_evictions(snapshot: Snapshot) -> Iterator[Finding]:
    """Report PodDisruptionBudgets that would block a drain, and workloads that would lose their last pods."""
    yield from disruption_budgets.find_blocking_budgets(snapshot)
    yield from (finding for finding in list_confirmed_findings(snapshot) if finding.rule is BUDGETS_OVERLAP)
    if snapshot.expectations.before_drain:
        yield from _check_last_replicas(snapshot)


def _check_last_replicas(snapshot: Snapshot) -> Iterator[Finding]:
    pods = snapshot.derived(PodIndex)
    for workload in pods.of:
        item = snapshot.get(workload)
        instances = mapping_or_empty(item, "spec").get("instances")
        desired_count = instances if isinstance(instances, int) else get_desired_replicas(workload, item)
        ready = Counter(node_of(pod).name for _, pod in pods.alive(workload) if is_ready(pod))
        if workload.kind in {"DaemonSet", "Job", "CronJob"} or not 0 < ready.total() < desired_count:
            continue
        node, on_node_count = ready.most_common(1)[0]
        remaining = ready.total() - on_node_count
        has_quorum = (
            workload.kind == "StatefulSet"
            and desired_count >= _MIN_QUORUM_SIZE
            and ready.total() > desired_count // 2
        )
        if not remaining or (has_quorum and remaining <= desired_count // 2):
            effect = "its majority" if remaining else "all of them"
            message = (
                f"only {ready.total()} of its {desired_count} pods are ready, and draining node {node} "
                f"would remove {effect}"
            )
            yield Finding.of(LAST_REPLICA, workload, message, because=(workload,))


def _is_serving(snapshot: Snapshot, workload: Ref) -> bool:
    """Whether a long-running workload, including an operator's such as a database cluster, has a ready pod."""
    is_long_running = workload.kind not in {"Job", "CronJob", "Pod"} and not is_scratch(snapshot, workload)
    return is_long_running and any(is_ready(pod) for _, pod in snapshot.derived(PodIndex).alive(workload))


def find_missing_start_objects(snapshot: Snapshot) -> Iterator[Finding]:
    """Report the missing objects and keys without which a pod cannot start."""
    for finding in list_confirmed_findings(snapshot):
        is_missing = finding.rule in {NOT_FOUND, KEY_NOT_FOUND} and finding.object.kind in _NEEDED_AT_START
        if is_missing and not finding.suspect:
            yield finding


def list_required_secrets(snapshot: Snapshot) -> Iterator[Ref]:
    """Yield the Secrets that the pods need which a drain could evict."""
    serving = (workload for workload in snapshot.derived(PodIndex).of if _is_serving(snapshot, workload))
    return list_workload_secrets(snapshot, serving)


def find_restart_blockers(snapshot: Snapshot) -> Iterator[Finding]:
    """Report running pods that could not restart: no eligible node, no capacity, or a missing object."""
    unschedulable = (
        finding for finding in list_confirmed_findings(snapshot) if finding.rule is NEXT_POD_UNSCHEDULABLE
    )
    for finding in (*find_missing_start_objects(snapshot), *unschedulable):
        if any(_is_serving(snapshot, ref) for ref in (finding.object, *finding.related)):
            yield finding
    yield from (
        finding for finding in rescheduling.check_node_loss(snapshot) if finding.rule is NO_SPARE_CAPACITY
    )


def find_running_backups(snapshot: Snapshot) -> Iterator[Finding]:
    """Report backup runs that a drain would interrupt. Hung runs are skipped, as waiting would not help."""
    for backup in plans.backups(snapshot) if snapshot.expectations.before_drain else ():
        # The storage system takes snapshots itself, and a sync without a trigger is always running.
        if (
            backup.is_suspended
            or backup.schedules == (plans.CONTINUOUS_SCHEDULE,)
            or backup.tool == "VolumeSnapshot"
        ):
            continue
        for run in backup.under_way:
            if not is_run_stuck(snapshot, backup, run):
                message = f"a run of {backup.plan} is in progress"
                yield Finding.of(BACKUP_RUNNING, run.object, message, since=run.started)


def find_version_skew(snapshot: Snapshot) -> Iterator[Finding]:
    """Yield the kubelets and API servers whose versions may not work together."""
    kubelets: dict[Ref, int] = {}
    for node in _list_expected_nodes(snapshot):
        version = mapping_or_empty(snapshot.get(node), "status", "nodeInfo").get("kubeletVersion")
        if version_match := _MINOR.search(str(version)):
            kubelets[node] = int(version_match[1])
    # If the API servers do not run as pods, as in k3s, assume the control-plane nodes' kubelet versions.
    servers = _get_api_server_minors(snapshot) or {
        node: minor for node, minor in kubelets.items() if is_control_plane(snapshot.get(node))
    }
    if not servers:
        # Assume that a managed control plane is at least as new as the newest kubelet.
        servers = {node: minor for node, minor in kubelets.items() if minor == max(kubelets.values())}
    oldest, newest = min(servers.values(), default=0), max(servers.values(), default=0)
    if newest - oldest > 1:
        for server in (server for server, minor in servers.items() if minor == oldest):
            message = (
                f"its API server has version 1.{oldest} and another has 1.{newest}; the maximum skew is one "
                "minor version"
            )
            yield Finding.of(VERSION_SKEW, server, message, remediation="Upgrade this API server first.")
        return
    for node, minor in kubelets.items():
        if minor > oldest and node not in servers:
            message = f"its kubelet has version 1.{minor}, and is newer than an API server with 1.{oldest}"
            yield Finding.of(VERSION_SKEW, node, message, remediation="Upgrade the control plane first.")
        elif newest - minor > _MAX_KUBELET_SKEW:
            message = (
                f"its kubelet has version 1.{minor}, which an API server with 1.{newest} does not support"
            )
            yield Finding.of(VERSION_SKEW, node, message, remediation="Upgrade this node first.")


def _get_api_server_minors(snapshot: Snapshot) -> dict[Ref, int]:
    return {
        ref: int(version_match[1])
        for ref, pod in snapshot.of("Pod", "kube-system").items()
        for container in get_containers(pod)
        if container["name"] == "kube-apiserver" and is_alive(pod)
        if (version_match := _MINOR.search(str(container.get("image"))))
    }


ANALYZERS: Mapping[Check, Callable[[Snapshot], Iterable[Finding]]] = {
    "in-service": find_out_of_service_nodes,
    "evictions": find_unsafe_evictions,
    "comeback": find_restart_blockers,
    "admission": webhooks.find_webhooks_blocking_drain,
    "redundancy": redundancy.find_degraded_storage,
    "running-backups": find_running_backups,
    "skew": find_version_skew,
}
"""The function behind each check (see `findings.rule.Check`) of the ``next-node`` profile."""
