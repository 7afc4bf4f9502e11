"""Determines whether each affected Kustomization, HelmRelease or Application has applied a change.

``clusterspec verify`` uses the result for its verdict.
"""

from dataclasses import dataclass

from clusterspec.core.findings.ref import Ref
from clusterspec.core.kube import argocd
from clusterspec.reports.evaluation.digest import DigestEntry
from clusterspec.reports.record.model import NotJudged
from clusterspec.verify.gitops.change import Change
from clusterspec.verify.gitops.consumers import Delivery
from clusterspec.verify.gitops.flux_releases import is_running
from clusterspec.verify.settling.watch import ClusterObservation


@dataclass(frozen=True, slots=True)
class Outcome:
    """How much of a change was applied. Consumers that are still in progress are in `ClusterObservation.pending`.

    Attributes:
        applied: the consumers that are known to have applied the change.
        unapplied: a message for each part that will not be applied. Any entry rules out a green verdict.
        gaps: stalled consumers that the change does not affect, and anything that could not be determined.

    """

    applied: tuple[Ref, ...] = ()
    unapplied: tuple[str, ...] = ()
    gaps: tuple[NotJudged, ...] = ()


def classify_deliveries(observation: ClusterObservation) -> Outcome:
    """Classify the consumers by their state in the last observation."""
    stalled, applied = list[Delivery](), list[Delivery]()
    for delivery in observation.deliveries:
        if is_running(delivery):
            if delivery.object not in observation.pending:
                stalled.append(delivery)
        elif delivery.stage in {"failed", "held"}:
            stalled.append(delivery)
        elif delivery.stage in {"applied", "checking"}:
            applied.append(delivery)
    affected = [
        delivery for delivery in stalled if delivery.may_be_concerned or _is_redeclared(observation, delivery)
    ]
    gaps = [
        NotJudged(1, str(delivery.object), delivery.why)
        for delivery in (*stalled, *applied)
        if delivery.why and delivery.stage != "checking" and delivery not in affected
    ]
    if missing_history := _explain_unknown_files(observation.change):
        gaps.append(
            NotJudged(1, "which files have changed, and whether anything reads them", missing_history)
        )
    return Outcome(
        applied=tuple(delivery.object for delivery in applied if delivery.may_be_concerned),
        unapplied=tuple(_describe_unapplied(delivery, missing_history) for delivery in affected),
        gaps=tuple(gaps),
    )


def is_outdated(observation: ClusterObservation, entry: DigestEntry) -> bool:
    """Whether a problem is the earlier failure of a consumer that has yet to try the change, which may fix it."""
    is_awaited = bool(observation.pending) and any(
        str(delivery.object) == entry.cause.object
        and delivery.stage in {"behind", "under way"}
        and delivery.may_be_concerned
        for delivery in observation.deliveries
    )
    return is_awaited and not any(
        observation.comparison.is_introduced(scenario, entry.cause) for scenario in entry.scenarios
    )


def _describe_unapplied(delivery: Delivery, missing_history: str) -> str:
    message = f"{delivery.object} has not applied the change: {delivery.why}"
    if missing_history and delivery.files is None:
        message += f"; whether the commit affects it is not known {missing_history}"
    return message


def _is_redeclared(observation: ClusterObservation, delivery: Delivery) -> bool:
    """Whether the commit changed an Application's own spec. For Flux, `Delivery.files` covers this."""
    return delivery.object.kind in argocd.APPLICATION_KINDS and any(
        difference.object == delivery.object and difference.range
        for difference in observation.comparison.differences
    )


def _explain_unknown_files(change: Change) -> str:
    if not change.commit or change.files is not None:
        return ""
    if change.history and change.history.resolve_commit(change.commit):
        return "without the earlier Git history (`git fetch --unshallow`)"
    return "without a checkout that contains the commit (--repository)"
