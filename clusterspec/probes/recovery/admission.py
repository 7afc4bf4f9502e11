"""Identify the quota or webhook that rejected the dry run of a workload's next pod.

The "next pod" is the pod that a workload would create from its current template, for example after a node failure.
Running pods can hide that admission control would now reject such a pod.
"""

from collections.abc import Callable, Iterable, Iterator
from dataclasses import replace
from functools import cache, partial

from clusterspec.core import text
from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.core.findings.rule import Rule
from clusterspec.core.findings.rules import QUOTA_EXCEEDED
from clusterspec.core.jsonobjects import JsonObject, get_list
from clusterspec.core.kube.objects import Objects, ref_of
from clusterspec.probes.cluster import rights, snapshots
from clusterspec.probes.cluster.kubeapi import Api
from clusterspec.probes.workloads.rollouts import NextPod

NEXT_POD_REFUSED = Rule(
    "NextPodRefused",
    summary="The API server rejects a workload's replacement pod in a dry run.",
    remediation="Correct the workload's pod template so that the API server accepts it.",
    failing="A webhook that was installed after the pods had started rejects their template.",
    harmless="The webhook exempts the namespace of the workload.",
)
_WEBHOOK_KINDS = ("MutatingWebhookConfiguration", "ValidatingWebhookConfiguration")
_WORKLOADS_SHOWN = 3


def list_webhooks(objects: Objects) -> list[tuple[JsonObject, JsonObject]]:
    """Return every admission webhook with its configuration."""
    return [
        (item, webhook)
        for kind in _WEBHOOK_KINDS
        for item in objects.all(kind)
        for webhook in get_list(item, "webhooks")
    ]


def report_rejected_pods(api: Api, next_pods: Iterable[NextPod]) -> Iterator[Finding]:
    """Yield a finding for each quota or webhook that rejects pods, and for each workload that is rejected otherwise.

    The `effects` of a quota or webhook are all the workloads that it rejects.
    """
    # Webhooks are listed only after a rejection, but the RBAC role must always allow it.
    rights.record_permissions(*snapshots.get_list_permissions(*_WEBHOOK_KINDS))
    configurations = cache(partial(snapshots.take_snapshot, api, *_WEBHOOK_KINDS))
    workloads_by_finding: dict[Finding, list[str]] = {}
    for pod in (pod for pod in next_pods if pod.refused):
        workloads_by_finding.setdefault(_explain_rejection(pod, configurations), []).append(pod.workload)
    for finding, workloads in workloads_by_finding.items():
        names = text.join_with_and(workloads, _WORKLOADS_SHOWN)
        yield replace(
            finding,
            message=f"the API server would reject a new pod for the {names}: {finding.message}",
            effects=tuple(workload for workload in workloads if workload != str(finding.object)),
        )


def _explain_rejection(pod: NextPod, configurations: Callable[[], Objects]) -> Finding:
    workload = Ref.read(pod.workload)
    if pod.quota:
        quota = Ref("ResourceQuota", workload.namespace, pod.quota)
        advice = "Raise the quota, or lower the workload's resource requests."
        return Finding.of(QUOTA_EXCEEDED, quota, pod.refused, remediation=advice)
    if pod.webhook:
        rejecting_configurations = (
            item for item, webhook in list_webhooks(configurations()) if webhook["name"] == pod.webhook
        )
        advice = (
            f"Bring back the server of the webhook {pod.webhook}."
            if "failed calling webhook" in pod.refused
            else f"Change the pod template as the webhook {pod.webhook} demands, or exempt the workload."
        )
        subject = next(map(ref_of, rejecting_configurations), workload)
        return Finding.of(NEXT_POD_REFUSED, subject, pod.refused, remediation=advice)
    return Finding.of(NEXT_POD_REFUSED, workload, pod.refused)
