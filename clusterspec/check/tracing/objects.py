"""Convert the results of root-cause analysis in `health` into findings with dependency paths.

A path lists the network hops (DNS, VIP and so on) and the Kubernetes objects that lead from a symptom to its cause.
"""

from collections.abc import Iterator, Sequence
from dataclasses import replace

from clusterspec.check import health
from clusterspec.check.health import Ref, Snapshot
from clusterspec.check.health.references.missing import KEY_NOT_FOUND
from clusterspec.check.tracing import failed_step
from clusterspec.check.tracing.failed_step import Failure
from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.path import AFFECTED, BROKEN, OK, UNKNOWN, WORKLOAD_KINDS, Link, Symptom
from clusterspec.core.findings.rules import NOT_FOUND
from clusterspec.core.jsonobjects import get_mapping


def trace_named_objects(failure: Failure, snapshot: Snapshot) -> Iterator[health.Cause]:
    """Yield the causes behind the objects that the failed step names."""
    for ref in failed_step.list_failed_objects(failure, snapshot):
        if snapshot.lacks(ref):
            missing = Finding.of(
                NOT_FOUND, ref, "it does not exist", remediation="Create the object, or correct its name."
            )
            yield health.Cause(ref, "cause", missing, (ref,))
        else:
            yield from flatten_causes(health.trace_root_cause(snapshot, ref))


def trace_needed_objects(snapshot: Snapshot, needed: Sequence[str]) -> Iterator[health.Cause]:
    """Yield the confirmed causes of failure of the objects that match the patterns in ``needed``.

    A workload with at least one ready pod counts as working.
    """
    for ref in snapshot.objects:
        if ref.is_among(needed) and not (ref.kind in WORKLOAD_KINDS and _count_ready_pods(snapshot, ref)):
            for cause in flatten_causes(health.trace_root_cause(snapshot, ref)):
                if cause.certainty == "cause" and cause.finding and not cause.finding.latent:
                    yield cause


def flatten_causes(root_cause: health.Cause) -> list[health.Cause]:
    """Return all causes of an analysis, omitting those that only repeat that another object is missing."""
    by_finding = {cause.finding: cause for cause in (root_cause, *root_cause.others) if cause.finding}
    # Kubernetes quotes the name: secret "wiki" not found
    missing = [f'"{finding.object.name}"' for finding in by_finding if finding.rule is NOT_FOUND]
    return [
        cause
        for finding, cause in by_finding.items()
        if finding.rule is NOT_FOUND or not any(name in finding.message for name in missing)
    ]


def convert_cause(snapshot: Snapshot, root_cause: health.Cause, hops: Sequence[Link] = ()) -> Finding:
    """Convert a root cause to a finding. `hops` are the network hops before the first object.

    A warning counts like any other finding here, because the failure on its path confirms it.
    """
    finding = root_cause.finding or Finding(root_cause.start, "Unknown")
    # Quote the product's own error before the list of objects that refer to a missing object.
    evidence_sources = sorted(
        (finding, *reversed(root_cause.symptoms)), key=lambda link: link.rule in {NOT_FOUND, KEY_NOT_FOUND}
    )
    is_in_progress = finding.rule is not None and finding.reason in finding.rule.under_way
    is_suspect = root_cause.certainty != "cause" or is_in_progress
    return Finding(
        finding.object,
        finding.reason,
        finding.message,
        finding.remediation,
        suspect=is_suspect,
        since=finding.since,
        change=str(root_cause.change or ""),
        path=build_cause_path(snapshot, root_cause, hops),
        rule=finding.rule,
    ).with_evidence(*{str(quote): quote for link in evidence_sources for quote in link.evidence}.values())


def find_causes_behind(
    snapshot: Snapshot, start: Ref | str, symptom: Symptom = "", hops: Sequence[Link] = ()
) -> list[Finding]:
    """Return the confirmed and possible causes among the dependencies of an object or a URL."""
    return [
        convert_cause(snapshot, cause, hops)
        for cause in flatten_causes(health.trace_root_cause(snapshot, start, symptom))
    ]


def find_deepest_cause(snapshot: Snapshot, finding: Finding, hops: Sequence[Link] = ()) -> Finding:
    """Return the deepest cause of a finding, which may be the finding itself."""
    return convert_cause(snapshot, health.explain(snapshot, finding), hops)


def build_cause_path(snapshot: Snapshot, root_cause: health.Cause, hops: Sequence[Link]) -> tuple[Link, ...]:
    """Return the path to a root cause: network hops, then objects. Only the cause is marked as broken."""
    reasons = {
        finding.object: finding.reason for finding in (*root_cause.symptoms, root_cause.finding) if finding
    }
    path = [replace(hop, state=AFFECTED) if hop.state == BROKEN else hop for hop in hops]
    for ref in root_cause.path:
        if ref.kind == "Host" and hops and ref not in reasons:
            continue
        if root_cause.finding and ref == root_cause.finding.object:
            state = BROKEN
        elif ref in reasons:
            state = AFFECTED
        else:
            state = OK if root_cause.finding else UNKNOWN
        ready = _count_ready_pods(snapshot, ref) if ref.kind in WORKLOAD_KINDS else None
        path.append(Link(ref, state, reasons.get(ref, ""), ready))
    return tuple(path)


def suggest_inspection(snapshot: Snapshot, suspect: Finding) -> str:
    """Return read-only advice for inspecting a suspect, or the object that refers to it if it is missing."""
    nearest_first = (suspect.object, *(link.subject for link in reversed(suspect.path)))
    ref = next((ref for ref in nearest_first if ref in snapshot.objects), None)
    if ref is None:
        return "Run `kubectl get ingresses -A`." if suspect.object.kind == "Host" else ""
    logs = f" and `{ref.kubectl('logs')}`" if ref.kind in WORKLOAD_KINDS else ""
    return f"Run `{ref.kubectl('describe')}`{logs}."


def _count_ready_pods(snapshot: Snapshot, workload: Ref) -> int:
    status = get_mapping(snapshot.get(workload), "status")
    return int(status.get("readyReplicas") or status.get("numberReady") or 0)
