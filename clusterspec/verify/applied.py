"""Determines whether each affected Kustomization, HelmRelease or Application has applied a change."""

from __future__ import annotations

from dataclasses import dataclass

from clusterspec.findings.ref import Ref
from clusterspec.kube import argocd
from clusterspec.reports.model import NotJudged
from clusterspec.verify.change import Change
from clusterspec.verify.consumers import Delivery
from clusterspec.verify.watch import Look


@dataclass(frozen=True, slots=True)
class Outcome:
    """How much of a change was applied. Consumers that are still in progress are in `Look.pending`.

    Attributes:
        applied: the consumers that are known to have applied the change.
        unapplied: a message for each part that will not be applied. Any entry rules out a green verdict.
        gaps: stalled consumers that the change does not affect, and anything that could not be determined.

    """

    applied: tuple[Ref, ...] = ()
    unapplied: tuple[str, ...] = ()
    gaps: tuple[NotJudged, ...] = ()


def outcome(look: Look) -> Outcome:
    """Classify the consumers by their state in the last observation."""
    stopped = [found for found in look.deliveries if found.stage in {"failed", "held"}]
    applied = [found for found in look.deliveries if found.stage in {"applied", "checking"}]
    concerned = [found for found in stopped if found.may_be_concerned or _is_redeclared(look, found)]
    aside = [
        one for one in (*stopped, *applied) if one.why and one.stage != "checking" and one not in concerned
    ]
    unknown = _without_files(look.change)
    return Outcome(
        tuple(found.object for found in applied if found.may_be_concerned),
        tuple(
            f"{found.object} has not applied the change: {found.why}"
            + (
                f"; whether the commit affects it is not known {unknown}"
                if unknown and found.files is None
                else ""
            )
            for found in concerned
        ),
        (
            *(NotJudged(1, str(found.object), found.why) for found in aside),
            *(
                [NotJudged(1, "which files have changed, and whether anything reads them", unknown)]
                if unknown
                else ()
            ),
        ),
    )


def _is_redeclared(look: Look, found: Delivery) -> bool:
    """Whether the commit changed an Application's own spec. For Flux, `Delivery.files` covers this."""
    return found.object.kind in argocd.KINDS and any(
        changed.object == found.object and changed.range for changed in look.comparison.differences
    )


def _without_files(change: Change) -> str:
    if not change.commit or change.files is not None:
        return ""
    if change.history and change.history.resolved(change.commit):
        return "without the commits before it (`git fetch --unshallow`)"
    return "without a checkout that has it (--repository)"
