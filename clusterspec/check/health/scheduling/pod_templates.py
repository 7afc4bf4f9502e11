"""The pod templates of a snapshot's workloads."""

from clusterspec.check.health.snapshot import Snapshot
from clusterspec.core.findings.ref import Ref
from clusterspec.core.kube.objects import without_test_objects
from clusterspec.probes.recovery.templates import Template, list_pod_templates


def pod_templates(snapshot: Snapshot) -> dict[Ref, Template]:
    """Return the pod template of each workload that will start pods in the future.

    `without_test_objects` excludes clusterspec's own test objects. Call this function as
    `snapshot.derived(pod_templates)` to cache the result.
    """
    return {
        template.workload: template for template in list_pod_templates(snapshot.derived(without_test_objects))
    }
