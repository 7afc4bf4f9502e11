"""Converts snapshot objects and findings to the facts that `diagnosis` matches against known issues."""

from collections import defaultdict
from collections.abc import Mapping, Sequence
from dataclasses import replace

from clusterspec.check.health.fields import WORKLOAD_KINDS, is_scratch
from clusterspec.check.health.scenarios.definitions import SCENARIOS
from clusterspec.check.health.scenarios.selection import select_findings
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.probes.cluster.storage import Claim, parse_pvc
from clusterspec.probes.workloads.availability import (
    Availability,
    Trouble,
    Unhealthy,
    classify_reason,
    count_pods,
)


def summarize_availability(snapshot: Snapshot) -> Availability:
    """Return the workload count and the workloads that have problems."""
    problems = defaultdict[Ref, list[Finding]](list)
    for finding in select_findings(snapshot, "workloads"):
        if finding.level == "problem":
            problems[finding.object].append(finding)
    return Availability(SCENARIOS["workloads"].count(snapshot), list_unhealthy_workloads(snapshot, problems))


def list_unhealthy_workloads(
    snapshot: Snapshot, findings: Mapping[Ref, Sequence[Finding]]
) -> tuple[Unhealthy, ...]:
    """Return the given workloads with their pod counts and findings."""
    return tuple(
        replace(_count_pods(snapshot, ref), troubles=tuple(map(_convert_finding, findings[ref])))
        for ref in sorted(findings, key=lambda ref: (ref.namespace, ref.name, ref.kind))
    )


def _count_pods(snapshot: Snapshot, ref: Ref) -> Unhealthy:
    key = ref.kind, ref.namespace, ref.name
    return count_pods(key, snapshot.get(ref)) if ref.kind in WORKLOAD_KINDS else Unhealthy(*key)


def _convert_finding(finding: Finding) -> Trouble:
    pod = next((ref.name for ref in finding.related if ref.kind == "Pod"), "")
    return Trouble(classify_reason(finding.reason), finding.reason, pod, message=finding.message)


def list_terminating_pvcs(snapshot: Snapshot) -> list[Claim]:
    """Return the Terminating PVCs, except those that scenarios created."""
    return [
        parse_pvc(pvc)
        for ref, pvc in snapshot.of("PersistentVolumeClaim").items()
        if "deletionTimestamp" in pvc["metadata"] and not is_scratch(snapshot, ref)
    ]
