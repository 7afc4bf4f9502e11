"""Find HorizontalPodAutoscalers that are limited by maxReplicas."""

from collections.abc import Iterator

from clusterspec.check.health.fields import quote_condition
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.rule import Rule
from clusterspec.core.jsonobjects import JsonObject, filter_mappings, mapping_or_empty
from clusterspec.core.kube.conditions import get_condition
from clusterspec.core.text import join_with_and

AUTOSCALER_AT_MAXIMUM = Rule(
    "AutoscalerAtMaximum",
    summary="A HorizontalPodAutoscaler needs more pods than its maximum allows.",
    remediation="Find out why the pods are busy; if the load is real, raise maxReplicas or their requests.",
    failing="An autoscaler has been at its maximum of 3 pods for an hour, and they use twice their CPU request.",
    harmless="The autoscaler is at minReplicas, which also sets `ScalingLimited=True`.",
    check="conditions",
    level="warning",
    grace=120,
    needs=("HorizontalPodAutoscaler",),
)

_FULL_UTILIZATION_PERCENT = 100


def analyze(snapshot: Snapshot) -> Iterator[Finding]:
    """Report autoscalers that need more pods than maxReplicas allows."""
    for ref, autoscaler in snapshot.of("HorizontalPodAutoscaler").items():
        spec, limited = mapping_or_empty(autoscaler, "spec"), get_condition(autoscaler, "ScalingLimited")
        # ScalingLimited is also set for minReplicas and for scaling rate limits.
        if (limited.get("status"), limited.get("reason")) != ("True", "TooManyReplicas"):
            continue
        utilization = _read_utilization(autoscaler)
        is_pinned = spec.get("minReplicas", 1) == spec.get("maxReplicas")
        if is_pinned and max(utilization.values(), default=0) <= _FULL_UTILIZATION_PERCENT:
            continue
        target, since = mapping_or_empty(spec, "scaleTargetRef"), limited.get("lastTransitionTime") or ""
        used = join_with_and(
            [f"{percent} % of their {resource} request" for resource, percent in utilization.items()]
        )
        yield Finding.of(
            AUTOSCALER_AT_MAXIMUM,
            ref,
            f"{target.get('kind')} {target.get('name')} needs more pods than its maxReplicas of "
            f"{spec.get('maxReplicas')}" + (f": they use {used}" if utilization else ""),
            quote_condition(ref, limited),
            since=since,
            young=snapshot.age(since) < AUTOSCALER_AT_MAXIMUM.grace,
            aside=True,
        )


def _read_utilization(autoscaler: JsonObject) -> dict[str, int]:
    """Return the pods' utilization of each resource, as a percentage of their requests."""
    resources = (
        mapping_or_empty(metric, "resource") or mapping_or_empty(metric, "containerResource")
        for metric in filter_mappings(mapping_or_empty(autoscaler, "status").get("currentMetrics"))
    )
    return {
        str(resource.get("name")): percent
        for resource in resources
        if isinstance(percent := mapping_or_empty(resource, "current").get("averageUtilization"), int)
    }
