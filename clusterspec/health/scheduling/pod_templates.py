"""The pod templates of a snapshot's workloads."""

from __future__ import annotations

from clusterspec.findings.ref import Ref
from clusterspec.health.snapshot import Snapshot
from clusterspec.kube.objects import without_ours
from clusterspec.probes.recovery.templates import Template, templates


def pod_templates(snapshot: Snapshot) -> dict[Ref, Template]:
    """Return the templates of the workloads that will start a pod again: `snapshot.derived(pod_templates)`."""
    return {template.workload: template for template in templates(snapshot.derived(without_ours))}
