"""Finds objects of any kind whose status reports a failure, or that are not being reconciled."""

from collections.abc import Iterator
from dataclasses import replace

from clusterspec.check.health.admission.refusals import find_rejecting_objects
from clusterspec.check.health.fields import WORKLOAD_KINDS
from clusterspec.check.health.network.load_balancers import lacks_address
from clusterspec.check.health.nodes import optional_nodes
from clusterspec.check.health.nodes.certificate_requests import get_requesting_node
from clusterspec.check.health.operators import (
    dependencies,
    failure_text,
    overdue,
    reconciliation,
    status_conditions,
    status_fields,
    suspensions,
    tasks,
)
from clusterspec.check.health.operators.rules import SUSPENDED
from clusterspec.check.health.operators.status_parts import CurrentStatus
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.check.health.workloads import idle
from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.core.jsonobjects import mapping_or_empty

_CHECKED_ELSEWHERE = frozenset(
    {
        *WORKLOAD_KINDS,
        "Pod",
        "Job",
        "CronJob",
        "Namespace",
        "PersistentVolume",
        "PodDisruptionBudget",
        "Secret",
    }
)


def analyze(snapshot: Snapshot) -> Iterator[Finding]:
    """Yield the findings of all objects that have a status."""
    for ref, item in snapshot.objects.items():
        if "deletionTimestamp" in item["metadata"]:
            continue
        if ref.kind in {"Deployment", "StatefulSet", "DaemonSet"}:
            yield from reconciliation.find_unreconciled(snapshot, ref)
        elif ref.kind == "Node":
            yield from _check_node(snapshot, ref)
        elif (
            ref.kind in _CHECKED_ELSEWHERE
            or get_requesting_node(item)
            or _belongs_to_offline_node(snapshot, ref)
        ):
            continue
        elif ref.kind == "Service" and lacks_address(item):
            continue  # the finding about the address quotes the conditions
        elif suspensions.is_suspended(item):
            yield _report_suspension(ref)
        else:
            yield from _check_object(snapshot, ref)


def _check_node(snapshot: Snapshot, ref: Ref) -> Iterator[Finding]:
    finding = status_conditions.check_conditions(
        snapshot, ref, CurrentStatus(snapshot, snapshot.get(ref)), at_rest=False
    )
    if finding and not optional_nodes.is_optional_node(snapshot, ref):
        yield finding


def _belongs_to_offline_node(snapshot: Snapshot, ref: Ref) -> bool:
    """Whether this is a storage or CNI plugin's per-node object for an optional node that is offline."""
    if not snapshot.expectations.optional_nodes:
        return False
    spec = mapping_or_empty(snapshot.get(ref), "spec")
    names = (spec.get("nodeName"), spec.get("nodeID"), ref.name if "Node" in ref.kind else None)
    return any(
        isinstance(name, str) and optional_nodes.is_offline_optional_node(snapshot, name) for name in names
    )


def _report_suspension(ref: Ref) -> Finding:
    """Build a finding that root cause analysis can offer as a possible cause.

    No scenario reports it on its own, because the suspension may be intended.
    """
    return Finding.of(
        SUSPENDED,
        ref,
        "reconciliation is suspended",
        remediation="Resume reconciliation unless the suspension is intended.",
        check="other",
        suspect=True,
    )


def _check_object(snapshot: Snapshot, ref: Ref) -> Iterator[Finding]:
    if not mapping_or_empty(snapshot.get(ref), "status"):
        yield from reconciliation.find_unreconciled(snapshot, ref)
        return
    at_rest = idle.is_intentionally_idle(snapshot, ref)
    finding = _find_status_failure(snapshot, ref, at_rest=at_rest)
    # Ignore failed tasks that no longer matter, such as earlier runs of a schedule.
    if finding and tasks.is_history(snapshot, ref):
        return
    if finding:
        yield replace(finding, because=dependencies.find_possible_causes(snapshot, finding))
        for evidence in finding.evidence[:1]:
            yield from find_rejecting_objects(snapshot, ref, finding.message, evidence)
    if not at_rest and (not finding or finding.level == "warning"):
        yield from reconciliation.find_unreconciled(snapshot, ref)
    if not at_rest and (not finding or finding.level == "warning" or finding.young):
        yield from filter(None, [overdue.check_missed_runs(snapshot, ref)])


def _find_status_failure(snapshot: Snapshot, ref: Ref, *, at_rest: bool) -> Finding | None:
    """Return the most severe failure in the status. Conditions win ties: they have a time and a reason."""
    status = CurrentStatus(snapshot, snapshot.get(ref))
    candidates = [
        status_conditions.check_conditions(snapshot, ref, status, at_rest=at_rest),
        status_fields.find_known_failure(snapshot, ref),
    ]
    # A PVC's phase is checked with its volume, and a scanner's report describes other objects.
    if ref.kind != "PersistentVolumeClaim" and not ref.kind.endswith("Report"):
        candidates += status_fields.find_failures(snapshot, ref, status, at_rest=at_rest)
    failures = sorted(filter(None, candidates), key=_rank_severity)
    return _add_missing_cause(*failures) if failures else None


def _rank_severity(finding: Finding) -> tuple[bool, bool]:
    return finding.young, finding.level == "warning"


def _add_missing_cause(first: Finding, *others: Finding) -> Finding:
    """Return the first failure. If it gives no cause, add the text of an equally severe status field."""
    if not failure_text.lacks_failure_reason(first.message):
        return first
    for other in others:
        explanation = other.message.partition(": ")[2]
        has_cause = bool(explanation) and not failure_text.lacks_failure_reason(explanation)
        if has_cause and _rank_severity(other) == _rank_severity(first):
            # The rule and reason stay, because accepted findings refer to them.
            return replace(
                first,
                message=f"{first.message.rstrip('.')}; {other.message}",
                evidence=(*first.evidence, *other.evidence),
            )
    return first
