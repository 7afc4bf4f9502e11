"""Simulate the loss of a failure domain: all nodes with one label value, such as a zone or hypervisor."""

from collections import defaultdict
from collections.abc import Collection, Iterator
from dataclasses import dataclass, replace

from clusterspec.check.health.backups import credentials, data, longhorn, stores
from clusterspec.check.health.backups.data import Data
from clusterspec.check.health.backups.objects import PvcUsers
from clusterspec.check.health.fields import PodIndex, is_ready, is_scratch
from clusterspec.check.health.nodes.next_node import find_missing_start_objects
from clusterspec.check.health.nodes.optional_nodes import is_offline_optional_node
from clusterspec.check.health.nodes.roles import is_control_plane
from clusterspec.check.health.scheduling.node_fit import find_volume_nodes, get_bound_pv, list_pvcs, node_of
from clusterspec.check.health.secrets.unread import find_unread_secrets, list_workload_secrets
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.core.findings.rule import Rule
from clusterspec.core.jsonobjects import JsonObject, get_mapping
from clusterspec.core.kube.fields import labels_of
from clusterspec.core.kube.objects import Objects, without_test_objects
from clusterspec.core.text import join_with_and
from clusterspec.probes.recovery.scheduler import Pod, SimulatedCluster

STOPS_WITH_DOMAIN = Rule(
    "StopsWithDomain",
    summary="A workload or the control plane would not survive the loss of one failure domain "
    "(`cluster.failure_domains`).",
    remediation="Add a replica, or a node that can run the workload, in another failure domain.",
    failing="The only pod of a Deployment has its volume on a node of the zone `home`.",
    harmless="A Deployment's pod has no volume, and the zone `cloud` has room for it.",
    check="spreading",
    needs=("Node", "Pod"),
    permanent=True,
)
DATA_IN_ONE_DOMAIN = Rule(
    "DataInOneDomain",
    summary="A PVC or database is stored in only one failure domain and has no backup elsewhere.",
    remediation="Add a backup or a replica in another failure domain.",
    failing="A PVC is a directory on a node in `home`, and its backup is on another node in `home`.",
    harmless="A PVC is backed up to a repository outside the cluster.",
    check="spreading",
    needs=("Node", "PersistentVolume", "PersistentVolumeClaim"),
    permanent=True,
)

_MIN_QUORUM_SIZE = 3
_KINDS_NOT_RESCHEDULED = frozenset({"DaemonSet", "Job", "CronJob", "Pod"})
_HOST_PATH_CAVEAT = (
    "it is a hostPath on its pod's node, and would survive only if that path is a network share"
)


@dataclass(frozen=True, slots=True)
class GoneData:
    """A PVC or database that is stored only in the lost failure domain.

    Attributes:
        backup: the time of the last successful backup that is not known to be in the lost domain; "" if there is
            none.
        has_peers: whether the PVC's StatefulSet has PVCs in other domains, which may hold replicas of the data.
        doubt: why it is unknown whether the data survives; "" if the outcome is known.
        secrets: the unread Secrets of that backup.

    """

    ref: Ref
    backup: str
    has_peers: bool
    doubt: str = ""
    secrets: tuple[Ref, ...] = ()


@dataclass(frozen=True, slots=True)
class Loss:
    """The effects of losing the nodes with one value of a label.

    Attributes:
        domain: the label and value, such as "topology.kubernetes.io/zone=home".
        nodes: the names of the lost nodes.
        control_plane: why the control plane stops; "" if it keeps quorum or runs elsewhere.
        stopped: the workloads that stay down, each with the reason.
        moved: the workloads that lose all their pods but could start elsewhere.
        data: the PVCs and databases stored only in this domain.
        secrets: the Secrets that the moved workloads and the surviving backups require.

    """

    domain: str
    nodes: tuple[str, ...]
    control_plane: str
    stopped: dict[Ref, str]
    moved: tuple[Ref, ...]
    data: tuple[GoneData, ...]
    secrets: tuple[Ref, ...] = ()


def group_nodes_by_label(snapshot: Snapshot, label: str) -> dict[str, list[Ref]]:
    """Return the nodes by their value of a label."""
    nodes_by_value = defaultdict[str, list[Ref]](list)
    for ref, node in sorted(snapshot.of("Node").items()):
        if label in labels_of(node):
            nodes_by_value[labels_of(node)[label]].append(ref)
    return dict(sorted(nodes_by_value.items()))


def simulate_domain_loss(snapshot: Snapshot, label: str, value: str) -> Loss:
    """Return the direct effects of losing the nodes with a label value. Knock-on failures are ignored."""
    lost = set(group_nodes_by_label(snapshot, label)[value])
    lost_pvcs = {pvc for pvc in snapshot.of("PersistentVolumeClaim") if _is_only_on(snapshot, pvc, lost)}
    remaining_objects = (
        item
        for ref, item in snapshot.objects.items()
        if ref not in lost and not (ref.kind == "Pod" and node_of(item) in lost)
    )
    cluster = SimulatedCluster(
        without_test_objects(Objects(remaining_objects, snapshot.taken, snapshot.complete))
    )
    cluster.begin(())
    stopped: dict[Ref, str] = {}
    moved: list[Ref] = []
    rescheduled: list[Ref] = []
    pods = snapshot.derived(PodIndex)
    cannot_start = {
        workload: f"its next pod cannot start because of {finding.object} ({finding.reason})"
        for finding in find_missing_start_objects(snapshot)
        for workload in finding.related
    }
    for workload in pods.of:
        ready = [pod for _, pod in pods.alive(workload) if is_ready(pod)]
        affected_pods = [
            pod for pod in ready if node_of(pod) in lost or _list_lost_pvcs(workload, pod, lost_pvcs)
        ]
        if not affected_pods or workload.kind in _KINDS_NOT_RESCHEDULED or is_scratch(snapshot, workload):
            continue
        obstacles = [
            obstacle
            for pod in affected_pods
            if (
                obstacle := _schedule_replacement(cluster, workload, pod, lost_pvcs)
                or cannot_start.get(workload)
            )
        ]
        if len(obstacles) < len(affected_pods):
            rescheduled.append(workload)
        surviving_count = len(ready) - len(obstacles)
        if not surviving_count:
            stopped[workload] = obstacles[0]
        elif (
            workload.kind == "StatefulSet"
            and len(ready) >= _MIN_QUORUM_SIZE
            and surviving_count <= len(ready) // 2
        ):
            stopped[workload] = f"{surviving_count} of its {len(ready)} pods remain, which is not a majority"
        elif len(affected_pods) == len(ready):
            moved.append(workload)
    lost_data = tuple(_find_lost_data(snapshot, lost, lost_pvcs))
    backup_secrets = (secret for dataset in lost_data if not dataset.has_peers for secret in dataset.secrets)
    return Loss(
        f"{label}={value}",
        tuple(sorted(node.name for node in lost)),
        _explain_quorum_loss(snapshot, lost),
        stopped,
        tuple(moved),
        lost_data,
        (*list_workload_secrets(snapshot, rescheduled), *backup_secrets),
    )


def _find_lost_data(snapshot: Snapshot, nodes: set[Ref], lost_pvcs: set[Ref]) -> Iterator[GoneData]:
    host_path_pvcs = {
        pvc for pvc in snapshot.of("PersistentVolumeClaim") if _is_host_path_on(snapshot, pvc, nodes)
    }
    local_pvcs = lost_pvcs | host_path_pvcs
    for dataset in data.list_data(snapshot):
        if dataset.claims and local_pvcs.issuperset(dataset.claims) and not dataset.destination_of:
            lost_data = _assess_lost_data(snapshot, dataset, local_pvcs | nodes)
            needs_no_caveat = lost_data.backup or lost_data.doubt or lost_pvcs.issuperset(dataset.claims)
            yield lost_data if needs_no_caveat else replace(lost_data, doubt=_HOST_PATH_CAVEAT)


def _is_host_path_on(snapshot: Snapshot, pvc: Ref, nodes: set[Ref]) -> bool:
    """Whether a PVC is a hostPath without node affinity whose pods all run on these nodes."""
    spec = get_mapping(snapshot.get(get_bound_pv(snapshot, pvc)), "spec")
    pods = snapshot.derived(PvcUsers).pods.get(pvc, ())
    pod_nodes = {node for pod in pods if (node := node_of(snapshot.get(pod))).name}
    return (
        "hostPath" in spec
        and not spec.get("nodeAffinity")
        and bool(pod_nodes)
        and nodes.issuperset(pod_nodes)
    )


def _is_only_on(snapshot: Snapshot, pvc: Ref, nodes: set[Ref]) -> bool:
    if replica_nodes := longhorn.nodes_with_replicas(snapshot, pvc):
        return nodes.issuperset(replica_nodes)
    volume = get_bound_pv(snapshot, pvc)
    reachable = (
        find_volume_nodes(snapshot, volume)
        if get_mapping(snapshot.get(volume), "spec", "nodeAffinity")
        else []
    )
    return bool(reachable) and nodes.issuperset(reachable)


def _list_lost_pvcs(workload: Ref, pod: JsonObject, lost_pvcs: Collection[Ref]) -> list[Ref]:
    return [pvc for pvc in list_pvcs(workload.namespace, pod["spec"]) if pvc in lost_pvcs]


def _schedule_replacement(
    cluster: SimulatedCluster, workload: Ref, pod: JsonObject, lost_pvcs: Collection[Ref]
) -> str:
    """Try to schedule a pod's replacement. Return why it could not start, or "" on success."""
    if pvcs := _list_lost_pvcs(workload, pod, lost_pvcs):
        return f"its volume {pvcs[0].name} is there"
    replacement_pod = {**pod, "spec": {key: value for key, value in pod["spec"].items() if key != "nodeName"}}
    names = [pvc.name for pvc in list_pvcs(workload.namespace, pod["spec"])]
    reasons = cluster.place(Pod.of(workload.namespace, replacement_pod, names))
    return (
        f"no other node can run its pod: {join_with_and(sorted(set(reasons.values())), 3)}" if reasons else ""
    )


def _explain_quorum_loss(snapshot: Snapshot, lost: Collection[Ref]) -> str:
    control_plane_nodes = [ref for ref, node in snapshot.of("Node").items() if is_control_plane(node)]
    lost_count = sum(node in lost for node in control_plane_nodes)
    has_majority = len(control_plane_nodes) - lost_count > len(control_plane_nodes) // 2
    if not lost_count or has_majority:
        return ""
    return f"{lost_count} of the {len(control_plane_nodes)} control-plane nodes are there"


def _assess_lost_data(snapshot: Snapshot, dataset: Data, lost_refs: set[Ref]) -> GoneData:
    """Determine which backups and replicas of lost data survive. `lost_refs` holds the lost nodes and PVCs."""
    surviving: list[GoneData] = []
    has_peers = not lost_refs.issuperset(_list_peer_pvcs(snapshot, dataset.ref))
    for backup, evidence in dataset.whole_copies:
        store = stores.locate_store(snapshot, backup, evidence)
        if _can_survive(store, lost_refs):
            unread = find_unread_secrets(snapshot, credentials.list_unread_secrets(snapshot, backup))
            doubt = unread.summary if unread else _explain_unknown_location(store, backup.plan)
            surviving.append(GoneData(dataset.ref, evidence.ended, has_peers, doubt, unread.secrets))
    if surviving:
        return max(surviving, key=lambda outcome: (not outcome.doubt, outcome.backup))
    return GoneData(dataset.ref, "", has_peers, _explain_possible_backup(snapshot, dataset, lost_refs))


def _list_peer_pvcs(snapshot: Snapshot, pvc: Ref) -> Iterator[Ref]:
    """Yield a StatefulSet's PVCs from the same template, such as data-vault-0 and data-vault-1."""
    users, stem = snapshot.derived(PvcUsers), pvc.name.rstrip("0123456789")
    for workload in users.workloads.get(pvc, ()):
        if workload.kind == "StatefulSet":
            yield from (peer for peer in users.claims(workload) if peer.name.rstrip("0123456789") == stem)


def _explain_unknown_location(store: stores.Store, plan: Ref) -> str:
    if store.services:
        return f"the backup is stored in this cluster, behind {store.services[0]}, possibly in the same failure domain"
    if store.is_in_cluster or store.is_elsewhere:
        return ""
    return (
        f"the backup location is unknown; set the annotation {stores.BACKS_UP_TO_ANNOTATION} on {plan} to "
        "the destination URL"
    )


def _explain_possible_backup(snapshot: Snapshot, dataset: Data, lost_refs: set[Ref]) -> str:
    """Return why data without a confirmed full backup may still have one outside the lost domain."""
    if dataset.doubt and all(evidence.doubt != dataset.doubt for evidence in dataset.copies.values()):
        return dataset.doubt
    for backup in dataset.backups:
        evidence = dataset.copies.get(backup.plan)
        if not evidence or not evidence.doubt or evidence.part:
            continue
        if _can_survive(stores.locate_store(snapshot, backup, evidence), lost_refs):
            return evidence.doubt
    return ""


def _can_survive(store: stores.Store, lost_refs: set[Ref]) -> bool:
    return not (store.is_snapshot or store.is_on_node) and lost_refs.isdisjoint((*store.claims, *store.nodes))


def check_failure_domains(snapshot: Snapshot) -> Iterator[Finding]:
    """Report workloads and data that would not survive losing one of `Expectations.failure_domains`."""
    for label in snapshot.expectations.failure_domains:
        by_value = group_nodes_by_label(snapshot, label)
        if len(by_value) <= 1 and snapshot.of("Node"):
            message = (
                f"all nodes with this label have the same value, {join_with_and([*by_value])}"
                if by_value
                else "no node has this label"
            )
            remediation = "Label the nodes, or correct `cluster.failure_domains`."
            yield Finding.of(STOPS_WITH_DOMAIN, Ref("Label", "", label), message, remediation=remediation)
            continue
        for value, nodes in by_value.items():
            if not all(is_offline_optional_node(snapshot, node) for node in nodes):
                yield from _report_loss(simulate_domain_loss(snapshot, label, value))


def list_required_secrets(snapshot: Snapshot) -> Iterator[Ref]:
    """Yield the Secrets on which surviving the loss of each of `Expectations.failure_domains` depends."""
    for loss in snapshot.derived(_simulate_required_losses):
        yield from loss.secrets


def list_doubts(snapshot: Snapshot) -> Iterator[str]:
    """Describe the data that may or may not survive the loss of one of `Expectations.failure_domains`."""
    for loss in snapshot.derived(_simulate_required_losses):
        for dataset in (dataset for dataset in loss.data if dataset.doubt and not dataset.has_peers):
            yield f"{dataset.ref} may not survive the loss of {loss.domain}: {dataset.doubt}"


def _simulate_required_losses(snapshot: Snapshot) -> list[Loss]:
    return [
        simulate_domain_loss(snapshot, label, value)
        for label in snapshot.expectations.failure_domains
        for value, nodes in group_nodes_by_label(snapshot, label).items()
        if not all(is_offline_optional_node(snapshot, node) for node in nodes)
    ]


def _report_loss(domain_loss: Loss) -> Iterator[Finding]:
    if domain_loss.control_plane:
        yield Finding.of(
            STOPS_WITH_DOMAIN,
            Ref("Node", "", domain_loss.nodes[0]),
            (
                f"if {domain_loss.domain} fails, etcd loses quorum and no pod can be rescheduled: "
                f"{domain_loss.control_plane}"
            ),
            remediation="Spread the control-plane nodes over three failure domains.",
        )
    for workload, reason in domain_loss.stopped.items():
        yield Finding.of(
            STOPS_WITH_DOMAIN, workload, f"it becomes unavailable if {domain_loss.domain} fails: {reason}"
        )
    for dataset in domain_loss.data:
        if not (dataset.backup or dataset.has_peers or dataset.doubt):
            message = f"it is stored only in {domain_loss.domain}, and has no backup elsewhere"
            yield Finding.of(DATA_IN_ONE_DOMAIN, dataset.ref, message)
