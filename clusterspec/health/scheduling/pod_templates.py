"""The pod templates of a snapshot's workloads."""

from __future__ import annotations

from clusterspec.findings.ref import Ref
from clusterspec.health.snapshot import Snapshot
from clusterspec.kube.objects import without_ours
from clusterspec.probes.recovery.templates import Template, templates


def pod_templates(snapshot: Snapshot) -> dict[Ref, Template]:
    """Return the pod template of each workload that will start pods in the future.

    `without_ours` excludes clusterspec's own test objects. Call this function as `snapshot.derived(pod_templates)` to
    cache the result.
    """
    return {template.workload: template for template in templates(snapshot.derived(without_ours))}
