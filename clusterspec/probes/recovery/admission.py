"""Identify the quota or webhook that rejected the dry run of a workload's next pod.

The "next pod" is the pod that a workload would create from its current template, for example after a node failure.
Running pods can hide that admission control would now reject such a pod.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from functools import cache, partial

from clusterspec.findings.finding import Finding
from clusterspec.findings.ref import Ref
from clusterspec.findings.rule import Rule
from clusterspec.findings.rules import QUOTA_EXCEEDED
from clusterspec.jsonobjects import JsonObject, get_list
from clusterspec.kube.objects import Objects, ref_of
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


def list_webhooks(objects: Objects) -> list[tuple[JsonObject, JsonObject]]:
    """Return every admission webhook with its configuration."""
    return [
        (item, webhook)
        for kind in _WEBHOOK_KINDS
        for item in objects.all(kind)
        for webhook in get_list(item, "webhooks")
    ]


def report_rejected_pods(api: Api, next_pods: Iterable[NextPod]) -> Iterator[Finding]:
    """Yield a finding for each rejected pod, on the responsible quota or webhook if known, else on the workload."""
    # Webhooks are listed only after a rejection, but the RBAC role must always allow it.
    rights.record_permissions(*snapshots.get_list_permissions(*_WEBHOOK_KINDS))
    configurations = cache(partial(snapshots.take_snapshot, api, *_WEBHOOK_KINDS))
    for pod in (pod for pod in next_pods if pod.refused):
        workload = Ref.read(pod.workload)
        message = f"the API server would reject a new pod for the {workload}: {pod.refused}"
        if pod.quota:
            quota = Ref("ResourceQuota", workload.namespace, pod.quota)
            advice = "Raise the quota, or lower the workload's resource requests."
            yield Finding.of(QUOTA_EXCEEDED, quota, message, remediation=advice)
        elif pod.webhook:
            rejecting_configurations = (
                item for item, webhook in list_webhooks(configurations()) if webhook["name"] == pod.webhook
            )
            advice = (
                f"Bring back the server of the webhook {pod.webhook}."
                if "failed calling webhook" in pod.refused
                else f"Change the pod template as the webhook {pod.webhook} demands, or exempt the workload."
            )
            yield Finding.of(
                NEXT_POD_REFUSED,
                next(map(ref_of, rejecting_configurations), workload),
                message,
                remediation=advice,
            )
        else:
            yield Finding.of(NEXT_POD_REFUSED, workload, message)
