"""Decides whether a finding counts against a change.

`Comparison.age` asks two questions, in this order:

1. `compare_with_baseline`: did the finding begin with this change?
2. `is_left_over`: if not, did an earlier change cause it, or did this change fail to fix it?

For example, push 1 breaks a Deployment. The baseline lacks the crash, and the Deployment has changed, so the crash is
"new". Push 2 is unrelated. Its baseline has the crash ("still there"), but so does the state file, so it is left over.
"""

from __future__ import annotations

from collections.abc import Collection
from dataclasses import replace
from datetime import timedelta
from typing import TYPE_CHECKING

from clusterspec import text
from clusterspec.changes import admission, origin
from clusterspec.findings.ref import Ref
from clusterspec.health.logs.rules import ERROR_LOGGED
from clusterspec.reports.findings import get_finding_keys
from clusterspec.reports.model import Cause
from clusterspec.runner.scenario_ids import POD_DRY_RUN
from clusterspec.verify import unresolved
from clusterspec.verify._records import identify
from clusterspec.websites import promises

if TYPE_CHECKING:
    from clusterspec.verify.comparison import Age, Comparison

_CLOCK_SKEW = timedelta(seconds=30)
"""The tolerated clock skew between the nodes and the API server."""


def compare_with_baseline(comparison: Comparison, scenario: str, cause: Cause) -> Age:
    """Classify a finding by the runs before the change."""
    earlier = comparison.earlier
    # A URL that stopped working is a problem only in the first run that notices it.
    if earlier is None or (scenario == promises.STILL_SERVED and not cause.warning):
        return "new"
    was_found = not get_finding_keys(cause).isdisjoint(comparison.baseline_causes) or (
        not comparison.has_snapshot_check([scenario]) and earlier.had_finding(scenario, cause)
    )
    if not was_found:
        return "older" if _is_unrelated(comparison, scenario, cause) else "new"
    is_worse = _has_spread(comparison, cause) or _rejects_more_pods(comparison, scenario, cause)
    return "new" if is_worse else "still there"


def is_left_over(comparison: Comparison, scenario: str, cause: Cause) -> bool:
    """Implement `Comparison.is_unresolved`."""
    if cause.warning and not (scenario == promises.STILL_SERVED and cause.since):
        return False
    if any(problem.matches(scenario, cause) for problem in comparison.state.problems):
        return True
    # An alert keeps firing for minutes after its cause is fixed.
    if not cause.object or cause.suspect or scenario == promises.URGENT_ALERTS:
        return False
    if not cause.warning:
        is_edited = comparison.before and unresolved.is_edited(comparison.before, comparison.now, cause)
        if is_edited or _began_after_earlier_edit(comparison, cause, comparison.series.activated):
            return True
    return comparison.find_unverified_change(scenario, cause) is not None


def has_node_changed(comparison: Comparison) -> bool:
    """Whether a Node has changed, which can affect any object."""
    return any(difference.object.kind == "Node" for difference in comparison.differences)


def _is_unrelated(comparison: Comparison, scenario: str, cause: Cause) -> bool:
    """Whether a finding that the baseline lacks is shown not to come from the change."""
    before = comparison.before
    has_changed_path = before is None or unresolved.has_changed_path(before, comparison.now, cause)
    if scenario == promises.URGENT_ALERTS:  # An alert fires minutes after its cause.
        return not has_changed_path or _began_before_the_change(comparison, cause)
    if has_changed_path:
        return False
    if comparison.has_snapshot_check([scenario]):
        # An object that was already failing may report a different reason now, as a crashing pod does.
        return _was_failing(comparison, cause.object) or _began_before_the_change(comparison, cause)
    # Unlike a snapshot check, a scenario may run for the first time since an earlier change.
    if _began_after_earlier_edit(comparison, cause, comparison.series.differences):
        return False
    # The dry run covers the whole cluster, so it also finds old rejections far from the change.
    is_old_rejection = scenario == POD_DRY_RUN and not _may_have_caused_rejection(comparison, cause)
    return is_old_rejection or _began_before_the_change(comparison, cause)


def _was_failing(comparison: Comparison, name: str) -> bool:
    return any(name in (cause.object, *cause.effects) for cause in comparison.baseline_causes.values())


def _has_spread(comparison: Comparison, cause: Cause) -> bool:
    """Whether a pre-existing cause now also breaks an object that the change touched."""
    return any(
        change.object in cause.effects
        and unresolved.affects_behaviour(change)
        and not _was_failing(comparison, change.object)
        for change in comparison.differences
    )


def _began_before_the_change(comparison: Comparison, cause: Cause) -> bool:
    if cause.suspect and cause.reason == ERROR_LOGGED.reason:
        return False  # an old error in a log does not show that the failure is old
    began = text.parse_utc_time(cause.since)
    if began is None or has_node_changed(comparison):
        return False
    # A commit may fail before it changes an object, or change only the value of a Secret.
    times = [text.parse_utc_time(change.at) for change in comparison.differences] or [comparison.committed]
    return all(moment is not None and began < moment - _CLOCK_SKEW for moment in times)


def _began_after_earlier_edit(comparison: Comparison, cause: Cause, objects: Collection[Ref]) -> bool:
    """Whether a problem depends on one of these objects, and began after an earlier change to it."""
    original = comparison.series.rewind(lambda record, _: record.object in objects) if objects else None
    if original is None:
        return False
    began, changed_after = text.parse_utc_time(cause.since), text.parse_utc_time(original.taken)
    if began is None or changed_after is None or began < changed_after:
        return False
    return any(
        identify(change.object) in objects for change in origin.find_changes(original, comparison.now, cause)
    )


def _rejects_more_pods(comparison: Comparison, scenario: str, cause: Cause) -> bool:
    """Whether the change made a quota or webhook reject the pods of further workloads."""
    earlier = comparison.earlier
    last_result = earlier.last_result(scenario) if earlier and scenario == POD_DRY_RUN else None
    if last_result is None:
        return False
    rejected_before = {
        name for old in last_result.diagnosis if old.object == cause.object for name in old.effects
    }
    newly_rejected = tuple(name for name in cause.effects if name not in rejected_before)
    # A run of an earlier release may not list the workloads.
    if not (rejected_before and newly_rejected):
        return False
    return _may_have_caused_rejection(comparison, replace(cause, effects=newly_rejected))


def _may_have_caused_rejection(comparison: Comparison, cause: Cause) -> bool:
    # Without a difference, the change is to something that no fingerprint records, so it cannot be ruled out.
    return not comparison.differences or any(
        admission.may_cause_rejection(change, cause)
        for change in (*comparison.differences, *comparison.series.differences.values())
    )
