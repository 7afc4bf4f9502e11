"""Decides whether a problem that the baseline already had is nevertheless the result of a change.

That is so if an earlier verification reported it, if it came with a change that nobody verified, or if its object has
been edited since. Otherwise a failed fix, or a check between a change and ``verify``, would turn the verdict green.
"""

from collections.abc import Iterator
from datetime import timedelta
from itertools import islice
from pathlib import Path

from clusterspec.check.websites import promises
from clusterspec.core import text
from clusterspec.core.findings import catalogue
from clusterspec.reports.record.model import Cause, Run, Scenario, Verdict
from clusterspec.verify.changes import Difference, Fingerprint, diff, origin
from clusterspec.verify.memory.earlier import (
    COMPARED_WITH,
    CONCLUSIVE_VERDICTS,
    BaselineRun,
    has_checked_host,
)
from clusterspec.verify.memory.state_file import OpenProblem
from clusterspec.verify.verdicts.activation import changes_behaviour

_MAX_RUNS = 60
_MAX_FAILURE_DELAY = timedelta(minutes=10)
"""How long a faulty change may go unnoticed: checks still pass during a rollout or a rule's grace period."""


def affects_behaviour(difference: Difference) -> bool:
    """Whether a change is more than cosmetic."""
    return changes_behaviour(difference)


def has_changed_path(before: Fingerprint, after: Fingerprint, cause: Cause) -> bool:
    """Whether a finding's object, its dependencies or the revision that it applies have changed."""
    subject = origin.parse_finding_object(cause.object)
    old_revisions, new_revisions = (
        [revision.attempted for revision in side.revisions if revision.applier == subject]
        for side in (before, after)
    )
    return old_revisions != new_revisions or any(
        map(affects_behaviour, origin.find_changes(before, after, cause))
    )


def is_edited(before: Fingerprint, after: Fingerprint, cause: Cause) -> bool:
    """Whether a finding's object was edited. A missing object stands for the objects that refer to it."""
    subject, rule = origin.parse_finding_object(cause.object), catalogue.find_rule(cause.reason)
    refs = [subject]
    if rule and rule.check == "references" and subject not in after.objects:
        refs += (ref for ref, state in after.objects.items() if subject in state.uses)
    return any(map(affects_behaviour, filter(None, (diff.diff_object(before, after, ref) for ref in refs))))


def list_failures(result: Scenario) -> tuple[Cause, ...]:
    """Return a scenario's problems. A URL that stopped working is only a warning from the second run on."""
    regressions = result.warnings if result.id == promises.STILL_SERVED else ()
    return (*result.diagnosis, *result.accepted, *(cause for cause in regressions if cause.since))


def is_in_run_scope(run: Run, cause: Cause) -> bool:
    """Whether a run covered a finding's object, given the namespace to which the run may have been limited."""
    subject = origin.parse_finding_object(cause.object)
    return run.namespace in {"", subject.namespace} or subject.kind == "Host"


def find_unverified_change(
    earlier: BaselineRun, now: Fingerprint, scenario: str, cause: Cause, last_settled: str
) -> tuple[Fingerprint, Fingerprint] | None:
    """Return the states before and after the unverified change that caused a problem or edited its object.

    Earlier runs are searched, newest first, for the first failure and the passing runs shortly before it. The search
    stops at the last settled verification. If no dependency changed between those runs, an edit of the failing object
    after the first failure counts.
    """
    problem = OpenProblem(cause, (scenario,))
    first_failure: Path | None = None
    began, was_problem = text.parse_utc_time(cause.since), not cause.warning
    passing_runs: list[Path] = []
    for folder, run, result in _iter_results(earlier, scenario, cause):
        started = text.parse_utc_time(run.started)
        if matching := [old for old in list_failures(result) if problem.matches(scenario, old)]:
            if passing_runs:
                break
            first_failure, began = folder, text.parse_utc_time(matching[0].since) or started
            was_problem = was_problem or not matching[0].warning
        else:
            passing_runs.append(folder)
            if not (began and started) or began - started > _MAX_FAILURE_DELAY:
                break
        if COMPARED_WITH in run.facts and run.id <= last_settled:
            break
    after = earlier.load_fingerprint(first_failure) if first_failure else earlier.fingerprint
    if after is None or not was_problem:
        return None
    for before in filter(None, map(earlier.load_fingerprint, passing_runs)):
        if has_changed_path(before, after, cause):
            return before, after
    return (after, now) if first_failure and is_edited(after, earlier.fingerprint or now, cause) else None


def _iter_results(earlier: BaselineRun, scenario: str, cause: Cause) -> Iterator[tuple[Path, Run, Scenario]]:
    """Yield the results that could have shown a finding, newest first."""
    for folder, run in islice(earlier.iter_runs(), _MAX_RUNS):
        for result in run.scenarios if is_in_run_scope(run, cause) else ():
            # A check is unsupported until the cluster has an object of its kind.
            has_result = result.verdict in CONCLUSIVE_VERDICTS or result.verdict is Verdict.UNSUPPORTED
            if result.id == scenario and has_result and has_checked_host(result, cause.affects):
                yield folder, run, result
