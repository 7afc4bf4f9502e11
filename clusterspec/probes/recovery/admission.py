"""Which quota or webhook has refused the dry run of a workload's next pod."""

from __future__ import annotations

from collections.abc import Iterable, Iterator

from clusterspec.findings.finding import Finding
from clusterspec.probes.cluster.listing import Listing, called
from clusterspec.probes.jsonobjects import JsonObject, parts
from clusterspec.probes.workloads.rollouts import NextPod

_WEBHOOKS = ("MutatingWebhookConfiguration", "ValidatingWebhookConfiguration")


def webhooks(listing: Listing) -> list[tuple[JsonObject, JsonObject]]:
    """Return every admission webhook with its configuration."""
    return [
        (item, webhook)
        for kind in _WEBHOOKS
        for item in listing.all(kind)
        for webhook in parts(item, "webhooks")
    ]


def refusals(listing: Listing, next_pods: Iterable[NextPod]) -> Iterator[Finding]:
    """Yield the quota or the webhook that refuses a next pod, or else its workload."""
    listing.may_list(*_WEBHOOKS)
    for pod in (pod for pod in next_pods if pod.refused):
        culprit, reason = pod.workload, "NextPodRefused"
        remediation = "Correct its pod template, so that the API accepts it."
        if pod.quota:
            culprit, reason = (
                f"ResourceQuota {pod.workload.split()[1].partition('/')[0]}/{pod.quota}",
                "QuotaExceeded",
            )
            remediation = "Raise the quota, or lower what the workload requests."
        elif pod.webhook:
            culprit = next(
                (called(item) for item, webhook in webhooks(listing) if webhook["name"] == pod.webhook),
                culprit,
            )
            is_down = "failed calling webhook" in pod.refused
            remediation = (
                f"Bring back the server of the webhook {pod.webhook}."
                if is_down
                else f"Change the pod template as the webhook {pod.webhook} demands, or exempt the workload."
            )
        message = f"the API refuses the next pod of the {pod.workload}: {pod.refused}"
        yield Finding(culprit, reason, message, remediation)
