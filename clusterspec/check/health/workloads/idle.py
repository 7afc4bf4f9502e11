"""Recognize intentionally idle objects: scaled to zero, paused, or not configured."""

import re
from collections import defaultdict
from fnmatch import fnmatchcase

from clusterspec.check.health.fields import WORKLOAD_KINDS, get_owner
from clusterspec.check.health.operators import descriptions
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.core.findings.ref import Ref
from clusterspec.core.jsonobjects import JsonObject, mapping_or_empty
from clusterspec.core.kube.conditions import get_condition, list_conditions
from clusterspec.core.kube.objects import qualify_kind
from clusterspec.core.kube.status import is_condition_true

# The phase Stopped, the types Paused and cnpg.io/hibernation, and nmstate's Ignored for a policy that matches no node
_IDLE_STATE = re.compile(r"(?i)(?:.*/)?(?:paused|suspended|hibernat(?:ed|ion)|stopped|ignored)")
# Crossplane: Synced=False, with the reason ReconcilePaused
_IDLE_REASON = re.compile(r"Paused$")
_MINIMUM_PATHS = ("spec.minReplicas", "spec.minReplicaCount", "spec.replicas.min")
_OWNER_LEVELS = 6


def is_zero_intended(snapshot: Snapshot, workload: Ref) -> bool:
    """Whether zero replicas would be intentional for a workload. The caller checks the replica count.

    Zero is intentional in three cases: the user declared the workload idle; a working autoscaler or a tool that
    starts workloads on demand manages the workload; or the workload's owner is idle or reports Ready.
    """
    qualified_name = f"{workload.namespace}/{workload.name}"
    if any(fnmatchcase(qualified_name, pattern) for pattern in snapshot.expectations.idle_workloads):
        return True
    if autoscalers := autoscalers_of(snapshot, workload):
        return any(_can_scale_to_zero(snapshot, autoscaler) for autoscaler in autoscalers)
    item, owner_ref = snapshot.get(workload), get_owner(snapshot, workload)
    if (workload.kind not in WORKLOAD_KINDS and _has_zero_replicas(item)) or _is_declared_idle(
        snapshot, item
    ):
        return True
    if owner_ref is None:
        return False
    return is_intentionally_idle(snapshot, owner_ref) or is_condition_true(snapshot.get(owner_ref), "Ready")


def autoscalers_of(snapshot: Snapshot, workload: Ref) -> list[Ref]:
    """Return the objects that set the replicas of a workload."""
    return snapshot.derived(_index_autoscalers).get(workload, [])


def _index_autoscalers(snapshot: Snapshot) -> dict[Ref, list[Ref]]:
    autoscalers_by_target = defaultdict[Ref, list[Ref]](list)
    for ref, item in snapshot.objects.items():
        # An Argo Rollout takes over the template of the Deployment in its workloadRef and scales it down.
        target = mapping_or_empty(item, "spec", "scaleTargetRef") or mapping_or_empty(
            item, "spec", "workloadRef"
        )
        if target.get("name"):
            version = str(target.get("apiVersion") or "")
            kind = qualify_kind(str(target.get("kind") or "Deployment"), version)
            autoscalers_by_target[Ref(kind, ref.namespace, str(target["name"]))].append(ref)
    return autoscalers_by_target


def _can_scale_to_zero(snapshot: Snapshot, autoscaler: Ref) -> bool:
    item = snapshot.get(autoscaler)
    if _is_idle(snapshot, autoscaler):
        return True
    if any(get_condition(item, name).get("status") == "False" for name in ("Ready", "AbleToScale")):
        return False
    minimums = [value for path in _MINIMUM_PATHS for value in descriptions.values_at(item, path)]
    default = 1 if autoscaler.kind == "HorizontalPodAutoscaler" else 0
    return next(iter(minimums), default) == 0 or mapping_or_empty(item, "spec").get("idleReplicaCount") == 0


def is_intentionally_idle(snapshot: Snapshot, ref: Ref) -> bool:
    """Whether an object or any of its owners is deliberately stopped, paused or unconfigured.

    Such an object is allowed to be unready.
    """
    current: Ref | None = ref
    for _ in range(_OWNER_LEVELS):
        if current is None:
            break
        if _is_idle(snapshot, current):
            return True
        current = get_owner(snapshot, current)
    return False


def _is_idle(snapshot: Snapshot, ref: Ref) -> bool:
    item = snapshot.get(ref)
    if ref.kind in WORKLOAD_KINDS or ref.kind == "Node":
        return False
    return _has_zero_replicas(item) or _is_declared_idle(snapshot, item) or _has_idle_status(item)


def _has_zero_replicas(item: JsonObject) -> bool:
    return mapping_or_empty(item, "spec").get("replicas") == 0


def _is_declared_idle(snapshot: Snapshot, item: JsonObject) -> bool:
    entry = descriptions.find_classification(snapshot, item)
    return entry is not None and entry.means == "idle"


def _has_idle_status(item: JsonObject) -> bool:
    phases = (str(mapping_or_empty(item, "status").get(key)) for key in ("phase", "state"))
    return any(map(_IDLE_STATE.fullmatch, phases)) or any(map(_is_idle_condition, list_conditions(item)))


def _is_idle_condition(condition: JsonObject) -> bool:
    if condition.get("type") == "Synced":
        return bool(_IDLE_REASON.search(str(condition.get("reason"))))
    return condition.get("status") == "True" and bool(_IDLE_STATE.fullmatch(str(condition.get("type"))))
