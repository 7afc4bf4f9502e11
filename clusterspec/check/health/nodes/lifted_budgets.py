"""Predict when an operator would fail to release its PodDisruptionBudget during a drain.

Longhorn and CloudNativePG keep PodDisruptionBudgets that allow no eviction until the operator has made the drain
safe. ``operators.toml`` marks these as transient.
Sources: longhorn/longhorn-manager, controller/{instance_manager,node}_controller.go and types/setting.go, 5ddaa369;
cloudnative-pg/cloudnative-pg, internal/controller/replicas.go, a95a534d.
"""

from collections import defaultdict
from collections.abc import Iterator
from typing import NamedTuple

from clusterspec.check.health.backups.tools import group_kind
from clusterspec.check.health.fields import get_owner, get_pod_template, is_alive, is_ready
from clusterspec.check.health.scheduling import node_fit
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.core.findings.ref import Ref
from clusterspec.core.jsonobjects import JsonObject, mapping_or_empty
from clusterspec.core.kube.fields import labels_of

_LONGHORN = "longhorn.io"
_RECONCILE_ANNOTATION = "cnpg.io/reconciliationLoop"
# Values of Longhorn's node-drain-policy. By default, a volume's last healthy replica blocks the drain. With the first
# two values, Longhorn moves every replica (or the last one) away, which needs a node that can take it. The other two
# ignore all replicas, or the replicas of detached volumes.
_EVICTS_ALL, _EVICTS_LAST_REPLICA = "block-for-eviction", "block-for-eviction-if-contains-last-replica"
_ALLOWS_ALL, _ALLOWS_STOPPED = "always-allow", "allow-if-replica-is-stopped"


class Obstacle(NamedTuple):
    """The reason a PodDisruptionBudget would keep blocking, the remediation, and the object concerned."""

    why: str
    remediation: str
    about: Ref


def find_release_obstacles(snapshot: Snapshot, budget: Ref) -> Iterator[Obstacle]:
    """Yield the reasons why an operator could not release its transient PodDisruptionBudget."""
    owner_ref = get_owner(snapshot, budget)
    if node := _get_instance_manager_node(snapshot.get(budget)):
        yield from _check_longhorn_drain(snapshot, budget, node)
    elif owner_ref is not None and owner_ref.kind.startswith("Cluster"):
        yield from _check_cnpg_switchover(snapshot, owner_ref)


def _is_schedulable(snapshot: Snapshot, node: Ref) -> bool:
    return not (snapshot.lacks(node) or mapping_or_empty(snapshot.get(node), "spec").get("unschedulable"))


def _check_operator_ready(pods: dict[Ref, JsonObject], program: str) -> Iterator[Obstacle]:
    if pods and not any(map(is_ready, pods.values())):
        yield Obstacle(
            f"{program}, which must allow the eviction, is not ready",
            f"Get {program} ready.",
            next(iter(pods)),
        )


def _is_operator(pod: JsonObject) -> bool:
    return mapping_or_empty(pod, "metadata", "labels").get("app.kubernetes.io/name") == "cloudnative-pg"


def _check_cnpg_switchover(snapshot: Snapshot, cluster: Ref) -> Iterator[Obstacle]:
    """Yield the obstacles to a CloudNativePG switchover.

    The operator switches to a ready replica on another node once all instances are ready or one has failed.
    """
    item = snapshot.get(cluster)
    pods = {ref: pod for ref, pod in snapshot.of("Pod").items() if is_alive(pod)}
    yield from _check_cnpg_operator(snapshot, pods)
    if mapping_or_empty(item, "metadata", "annotations").get(_RECONCILE_ANNOTATION) == "disabled":
        reason = f"reconciliation of {cluster} is disabled, so its primary cannot switch over"
        yield Obstacle(reason, f"Remove its annotation {_RECONCILE_ANNOTATION}.", cluster)
    status = mapping_or_empty(item, "status")
    desired, ready = mapping_or_empty(item, "spec").get("instances"), status.get("readyInstances")
    has_failed = mapping_or_empty(status, "instancesStatus").get("failed")
    if (
        isinstance(desired, int)
        and isinstance(ready, int)
        and ready < desired
        and (ready <= 1 or not has_failed)
    ):
        reason = f"only {ready} of the {desired} instances of {cluster} are ready, so its primary cannot switch over"
        yield Obstacle(reason, "Fix the unready database instances.", cluster)
    elif _lacks_switchover_target(snapshot, cluster, pods):
        reason = f"{cluster} has no ready replica that is on another node, or could move there"
        yield Obstacle(reason, "Add a database replica on another node.", cluster)


def _check_cnpg_operator(snapshot: Snapshot, pods: dict[Ref, JsonObject]) -> Iterator[Obstacle]:
    if operator_pods := {ref: pod for ref, pod in pods.items() if _is_operator(pod)}:
        yield from _check_operator_ready(operator_pods, "the operator")
        return
    for ref, item in snapshot.of("Deployment").items():
        if _is_operator(get_pod_template(item)) and snapshot.knows("Pod", ref.namespace):
            reason = "the operator, which must allow the eviction, has no pod"
            yield Obstacle(reason, "Start the operator.", ref)


def _lacks_switchover_target(snapshot: Snapshot, cluster: Ref, pods: dict[Ref, JsonObject]) -> bool:
    roles = {
        ref: labels_of(pod).get("cnpg.io/instanceRole")
        for ref, pod in pods.items()
        if ref.namespace == cluster.namespace and get_owner(snapshot, ref) == cluster
    }
    primary_nodes = {node_fit.node_of(pods[ref]) for ref, role in roles.items() if role == "primary"}
    replicas = [ref for ref, role in roles.items() if role == "replica"]
    if not replicas:
        return not snapshot.get(cluster)  # an existing Cluster is checked by its instance counts
    return not any(
        is_ready(pods[ref]) and _can_run_elsewhere(snapshot, ref, primary_nodes) for ref in replicas
    )


def _can_run_elsewhere(snapshot: Snapshot, pod: Ref, primary_nodes: set[Ref]) -> bool:
    """Whether a replica runs, or could run, on a schedulable node other than the primary's.

    A drain evicts a replica from the primary's node, and the operator waits for it to return elsewhere.
    """
    node, spec = node_fit.node_of(snapshot.get(pod)), mapping_or_empty(snapshot.get(pod), "spec")
    nodes = node_fit.find_eligible_nodes(snapshot, pod.namespace, spec) if node in primary_nodes else [node]
    return any(other not in primary_nodes and _is_schedulable(snapshot, other) for other in nodes)


def _get_instance_manager_node(pdb: JsonObject) -> str:
    return str(mapping_or_empty(pdb, "spec", "selector", "matchLabels").get("longhorn.io/node") or "")


def _list_longhorn_objects(snapshot: Snapshot, kind: str, namespace: str) -> dict[Ref, JsonObject]:
    """Return Longhorn's objects of a kind. Another product may define a kind with the same name."""
    candidates = {**snapshot.of(kind, namespace), **snapshot.of(f"{kind}.{_LONGHORN}", namespace)}
    return {ref: item for ref, item in candidates.items() if group_kind(item) == (_LONGHORN, kind)}


def _check_longhorn_drain(snapshot: Snapshot, pdb: Ref, node: str) -> Iterator[Obstacle]:
    """Yield the reasons why Longhorn would keep a node's PodDisruptionBudget.

    Longhorn deletes it once no volume is attached to the node and the drain policy allows losing each replica there.
    """
    namespace, node_ref = pdb.namespace, Ref("Node", "", node)
    on_node = {
        ref: pod
        for ref, pod in snapshot.of("Pod").items()
        if node_fit.node_of(pod) == node_ref and is_alive(pod)
    }
    managers = {ref: pod for ref, pod in on_node.items() if labels_of(pod).get("app") == "longhorn-manager"}
    yield from _check_operator_ready(managers, "Longhorn's manager")
    volumes = _list_longhorn_objects(snapshot, "Volume", namespace)
    yield from _check_daemon_set_volumes(snapshot, on_node, {ref.name for ref in volumes})
    settings = {
        ref.name: item.get("value")
        for ref, item in _list_longhorn_objects(snapshot, "Setting", namespace).items()
    }
    policy = settings.get("node-drain-policy")
    selector = mapping_or_empty(snapshot.get(pdb), "spec", "selector", "matchLabels")
    if policy == _ALLOWS_ALL or selector.get("longhorn.io/instance-manager-type") == "engine":
        return
    nodes_with_pdb = {
        _get_instance_manager_node(item) for item in snapshot.all("PodDisruptionBudget", namespace)
    } - {""}
    other_nodes = {  # the other schedulable nodes on which Longhorn runs
        name for name in nodes_with_pdb - {node} if _is_schedulable(snapshot, Ref("Node", "", name))
    }
    replicas = defaultdict[str, list[JsonObject]](list)
    for replica in _list_longhorn_objects(snapshot, "Replica", namespace).values():
        replicas[str(mapping_or_empty(replica, "spec").get("volumeName"))].append(replica)
    for ref, volume in volumes.items():
        spec, status = mapping_or_empty(volume, "spec"), mapping_or_empty(volume, "status")
        # The replicas of an attached volume run again as soon as its pod has moved.
        if policy == _ALLOWS_STOPPED and status.get("state") == "detached":
            continue
        if replicas[ref.name]:
            has_last_replica = _has_last_replica(replicas[ref.name], node, other_nodes)
        else:  # the volume's only replica is not in the snapshot; whichever node holds it cannot be drained
            presumed_node = status.get("currentNodeID") or min(nodes_with_pdb)
            has_last_replica = spec.get("numberOfReplicas") == 1 and node == presumed_node
        if policy in (_EVICTS_ALL, _EVICTS_LAST_REPLICA):
            replica_nodes = {
                mapping_or_empty(replica, "spec").get("nodeID") for replica in replicas[ref.name]
            }
            must_move = has_last_replica or (policy == _EVICTS_ALL and node in replica_nodes)
            targets = other_nodes if _may_share_node(settings, spec) else other_nodes - replica_nodes
            if must_move and (spec.get("dataLocality") == "strict-local" or not targets):
                reason = f"Longhorn must move a replica of {ref} from the node {node}, and no other node can take it"
                advice = "Add a node for the replica, or change Longhorn's node-drain-policy."
                yield Obstacle(reason, advice, ref)
        elif has_last_replica:
            reason = f"the node {node} has the last healthy replica of {ref}"
            yield Obstacle(reason, "Give the volume a replica on another node.", ref)


def _may_share_node(settings: JsonObject, volume_spec: JsonObject) -> bool:
    is_allowed_globally = settings.get("replica-soft-anti-affinity") == "true"
    return is_allowed_globally or volume_spec.get("replicaSoftAntiAffinity") == "enabled"


def _has_last_replica(replicas: list[JsonObject], node: str, other_nodes: set[str]) -> bool:
    """Whether a node has a volume's data and no other schedulable node has a healthy replica."""
    specs = [mapping_or_empty(replica, "spec") for replica in replicas]
    if any(
        spec.get("nodeID") in other_nodes and spec.get("healthyAt") and not spec.get("failedAt")
        for spec in specs
    ):
        return False
    return any(
        spec.get("nodeID") == node and (spec.get("healthyAt") or spec.get("failedAt")) for spec in specs
    )


def _check_daemon_set_volumes(
    snapshot: Snapshot, pods: dict[Ref, JsonObject], volumes: set[str]
) -> Iterator[Obstacle]:
    """Yield an obstacle for each volume that stays attached because a drain skips DaemonSet pods.

    ReadWriteMany volumes are exempt: they are attached to the node of their share manager.
    """
    for ref, pod in pods.items():
        if (get_owner(snapshot, ref) or ref).kind == "DaemonSet":
            for pvc in node_fit.list_pvcs(ref.namespace, mapping_or_empty(pod, "spec")):
                is_shared = "ReadWriteMany" in (
                    mapping_or_empty(snapshot.get(pvc), "spec").get("accessModes") or ()
                )
                if node_fit.get_bound_pv(snapshot, pvc).name in volumes and not is_shared:
                    reason = f"{ref}, which a drain does not evict, keeps the volume of {pvc} attached"
                    yield Obstacle(
                        reason, "Before the drain, stop the pod that keeps the volume attached.", ref
                    )
