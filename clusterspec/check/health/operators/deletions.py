"""Finds objects that are stuck in Terminating."""

from collections.abc import Iterator

from clusterspec.check.health.fields import (
    WORKLOAD_KINDS,
    PodIndex,
    quote_condition,
    quote_event,
    to_single_line,
)
from clusterspec.check.health.nodes.optional_nodes import is_offline_optional_node
from clusterspec.check.health.operators import reconciliation
from clusterspec.check.health.operators.failure_words import has_failure_keyword
from clusterspec.check.health.references.index import ReferenceIndex
from clusterspec.check.health.scheduling import node_fit
from clusterspec.check.health.snapshot import Snapshot, last_seen
from clusterspec.check.health.storage.binding import get_bound_pvc
from clusterspec.core.findings.finding import Evidence, Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.core.findings.rule import Rule
from clusterspec.core.jsonobjects import get_mapping
from clusterspec.core.kube.conditions import list_conditions
from clusterspec.core.text import join_with_and

STUCK_TERMINATING = Rule(
    "StuckTerminating",
    summary="An object is stuck in Terminating.",
    remediation="Fix the finalizer or dependent object that blocks the deletion.",
    failing="An object has waited for a finalizer for ten minutes.",
    harmless="The object was deleted ten seconds ago.",
    check="terminating",
    grace=60,
)


def analyze(snapshot: Snapshot) -> Iterator[Finding]:
    """Report objects that are stuck in Terminating.

    A PV is skipped if its PVC is also Terminating. So is an object that only waits for a node that is allowed to be
    offline.
    """
    for ref in snapshot.derived(_index_terminating):
        waits_for_pvc = ref.kind == "PersistentVolume" and _get_bound_pvc(snapshot, ref) in snapshot.derived(
            _index_terminating
        )
        if not waits_for_pvc and not _waits_for_offline_node(snapshot, ref):
            yield _report_stuck_deletion(snapshot, ref)


def _index_terminating(snapshot: Snapshot) -> dict[Ref, str]:
    return {
        ref: item["metadata"]["deletionTimestamp"]
        for ref, item in snapshot.objects.items()
        if "deletionTimestamp" in item["metadata"]
    }


def _get_bound_pvc(snapshot: Snapshot, ref: Ref) -> Ref | None:
    volume = snapshot.get(ref)
    return get_bound_pvc(volume) if get_mapping(volume, "status").get("phase") == "Bound" else None


def _list_blockers(snapshot: Snapshot, ref: Ref) -> list[Ref]:
    """Return the Terminating objects that block the deletion of a namespace or a PVC."""
    others = snapshot.derived(_index_terminating)
    if ref.kind == "Namespace":
        return [other for other in others if other.namespace == ref.name]
    if ref.kind == "PersistentVolumeClaim":
        pods = (other for other in others if other.kind == "Pod")
        return [
            pod
            for pod in pods
            if ref in node_fit.list_pvcs(pod.namespace, get_mapping(snapshot.get(pod), "spec"))
        ]
    return []


def _waits_for_offline_node(snapshot: Snapshot, ref: Ref) -> bool:
    if ref.kind in {"Pod", "VolumeAttachment"}:
        return is_offline_optional_node(snapshot, node_fit.node_of(snapshot.get(ref)))
    awaited = _list_blockers(snapshot, ref)
    return (
        bool(awaited)
        and not _list_users(snapshot, ref)
        and all(_waits_for_offline_node(snapshot, other) for other in awaited)
    )


def _list_users(snapshot: Snapshot, ref: Ref) -> list[Ref]:
    """Return the objects that still use a deleted PVC or PV."""
    if ref.kind == "PersistentVolume" and (pvc := _get_bound_pvc(snapshot, ref)):
        return [pvc]
    uses = snapshot.derived(ReferenceIndex).to.get(ref, ()) if ref.kind == "PersistentVolumeClaim" else ()
    return [user for user, _ in uses if any(snapshot.derived(PodIndex).alive(user))]


def _quote_status_errors(snapshot: Snapshot, ref: Ref, since: str) -> list[Evidence]:
    """Quote the status error that explains why the deletion fails, if there is one."""
    item = snapshot.get(ref)
    if message := get_mapping(item, "status", "detachError").get("message"):
        return [Evidence(f"status of {ref}", f"detachError: {to_single_line(message)}")]
    return [
        quote_condition(ref, condition)
        for condition in (list_conditions(item) if ref.kind not in {"Namespace", "Pod"} else ())
        if condition.get("message")
        and has_failure_keyword(str(condition.get("reason")))
        and snapshot.age(condition.get("lastTransitionTime")) <= snapshot.age(since)
    ][:1]


def _advise_on_finalizer(snapshot: Snapshot, ref: Ref, finalizer: str) -> str:
    if len(reconciliation.controllers_of(snapshot, ref)) == 1 and ref.kind not in WORKLOAD_KINDS:
        return reconciliation.advise_on_controller(snapshot, ref)
    return f"Check that the controller behind {finalizer} runs: `kubectl get pods --all-namespaces`"


def _report_stuck_deletion(snapshot: Snapshot, ref: Ref) -> Finding:
    item, since = snapshot.get(ref), snapshot.derived(_index_terminating)[ref]
    finalizers: list[str] = item["metadata"].get("finalizers") or []
    # A namespace's conditions list its remaining content, or the reason that the content cannot be listed.
    blocking_conditions = [
        condition
        for condition in list_conditions(item)
        if ref.kind == "Namespace" and condition.get("status") == "True"
    ]
    events = [
        event for event in snapshot.events(ref)[:1] if snapshot.age(last_seen(event)) <= snapshot.age(since)
    ]
    evidence = [
        *(quote_condition(ref, condition) for condition in blocking_conditions),
        *(quote_event(ref, event) for event in events),
        *_quote_status_errors(snapshot, ref, since),
    ]
    blockers, users = _list_blockers(snapshot, ref), _list_users(snapshot, ref)
    discovery_errors = " ".join(
        str(condition.get("message"))
        for condition in blocking_conditions
        if condition.get("reason") == "DiscoveryFailed"
    )
    blockers += (
        api
        for api in snapshot.of("APIService")
        if (group := api.name.partition(".")[2]) and group in discovery_errors
    )
    if ref.kind == "Pod" and not finalizers:
        blockers.append(node_fit.node_of(item))

    notes = [f"it has been Terminating since {since}"]
    if finalizers:
        notes.append(f"it waits for the finalizer {join_with_and(finalizers)}")
    if users:
        notes.append(f"{users[0]} still uses it")
        remediation = (
            "Back up the data now: the deletion completes as soon as the volume is no longer in use."
        )
    elif finalizers and not blockers:
        remediation = _advise_on_finalizer(snapshot, ref, finalizers[0])
    else:
        remediation = f"`{ref.kubectl('describe')}`"
    notes += (quote.text for quote in evidence[-1:])
    workload = snapshot.derived(PodIndex).top(ref)
    has_failed = any(str(condition.get("type")).endswith("Failure") for condition in blocking_conditions)
    return Finding.of(
        STUCK_TERMINATING,
        ref,
        "; ".join(notes),
        *evidence,
        remediation=remediation,
        related=(*users, *([workload] if workload != ref else ())),
        because=blockers,
        latent=ref.kind != "Pod",
        young=snapshot.age(since) < STUCK_TERMINATING.grace and not users and not has_failed,
        since=since,
    )
