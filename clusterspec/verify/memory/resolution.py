"""Decides whether an earlier problem has gone. Its absence from a result is not enough: the result must cover it."""

from collections.abc import Iterable
from dataclasses import dataclass, replace
from typing import Literal

from clusterspec.check.diagnosis.website_rules import LOGIN_ADDED, UNPUBLISHED
from clusterspec.check.websites import promises
from clusterspec.core.jsonobjects import mapping_or_empty
from clusterspec.reports.record.model import Cause, Run, Scenario, Verdict
from clusterspec.verify.memory.earlier import CONCLUSIVE_VERDICTS, has_checked_host
from clusterspec.verify.memory.state_file import OpenProblem
from clusterspec.verify.regressions.rules import NEW_ERROR_LOGGED, SIGNAL_LOST
from clusterspec.verify.verdicts import unresolved
from clusterspec.verify.verdicts.comparison import Comparison

REPORTED_ONCE = frozenset({LOGIN_ADDED.reason, NEW_ERROR_LOGGED.reason, UNPUBLISHED.reason})
"""Findings that a check may report only once, directly after a change."""

Status = Literal["failing", "unchecked", "resolved", "dropped", "reverted"]
"""The state of an earlier problem. The first two are open, and only "resolved" is reported as such.

* "failing": A result from after the change has it.
* "unchecked": No such result covers it.
* "resolved": A result covers it, and does not have it.
* "dropped": No check can report it again, for example because its subject was removed.
* "reverted": No result covers it, but its change was undone.
"""


@dataclass(frozen=True, slots=True)
class Recheck:
    """The state of an earlier problem.

    Attributes:
        finding: What to report for an open problem, if anything.
        run: The id of the run that decided the status, if any.
        was_gone: Whether a run before the change already showed that the problem had gone.
    """

    problem: OpenProblem
    status: Status
    finding: Cause | None = None
    run: str = ""
    was_gone: bool = False

    @property
    def is_open(self) -> bool:
        """Whether the problem may still exist."""
        return self.status in {"failing", "unchecked"}


def search_runs(
    problem: OpenProblem, runs: Iterable[Run], failures: Iterable[Scenario] = ()
) -> Recheck | None:
    """Return what the first run that covers a problem shows. ``failures`` are the results that last had it."""
    cause, failure_by_id = problem.cause, {failure.id: failure for failure in failures}
    for run in runs:
        if not unresolved.is_in_run_scope(run, cause):
            continue
        results = list_conclusive_results(run, problem)
        if current := next(filter(None, (_find_failure(result, problem) for result in results)), None):
            return Recheck(problem, "failing", None if current.accepted else current, run.id)
        if is_hidden(cause, results):
            return Recheck(problem, "unchecked")
        statuses = {evaluate_absence(cause, result, failure_by_id.get(result.id)) for result in results}
        if statuses - {"unchecked"}:
            return Recheck(problem, "resolved" if "resolved" in statuses else "dropped", run=run.id)
    return None


def is_hidden(cause: Cause, results: Iterable[Scenario]) -> bool:
    """Whether a deeper failure, such as that of a node, lists a finding's object among its effects."""
    return any(cause.object in other.effects for result in results for other in result.diagnosis)


def evaluate_absence(cause: Cause, result: Scenario, failure: Scenario | None) -> Status:
    """Return what it means that a result lacks a finding. ``failure`` is the scenario's last result that had it."""
    # A comparison with an earlier run records each signal. One that could not be observed stays recorded as lost.
    for observation in (observation for step in result.steps for observation in step.observations):
        fact = mapping_or_empty(observation.fact)
        if {"source", "lost"} <= fact.keys() and cause.message.startswith(f"{observation.what}: "):
            return "unchecked" if fact["lost"] else "resolved"
    if cause.reason in {*REPORTED_ONCE, SIGNAL_LOST.reason} and result.id == promises.STILL_SERVED:
        return "dropped"
    if result.verdict is Verdict.PASS or _is_check(result):
        return "resolved"
    if result.verdict is Verdict.UNSUPPORTED:
        return "dropped"
    # A scenario ends at its first failed step. That step reports all of its findings only if it inspects objects.
    is_journey = result.is_custom or cause.blamed or any(step.keyword == "When" for step in result.steps)
    progress = _count_passed_steps(result) - _count_passed_steps(failure or result)
    return "resolved" if progress > 0 or (progress == 0 and not is_journey) else "unchecked"


def _count_passed_steps(result: Scenario) -> int:
    return sum(step.verdict is Verdict.PASS for step in result.steps)


def _is_check(result: Scenario) -> bool:
    """Whether a scenario covers many objects, and reports each one that fails."""
    other_checks = {*promises.HOST_SCENARIOS, promises.URGENT_ALERTS}
    return Comparison.has_snapshot_check([result.id]) or result.id in other_checks


def list_conclusive_results(run: Run, problem: OpenProblem) -> list[Scenario]:
    """Return the results that show if a problem still exists. The URLs of a host that is down are not compared."""
    down = {
        host
        for result in run.scenarios
        if result.id in {promises.HOSTS_RESOLVE, promises.HOSTS_RESPOND}
        for cause in (*result.diagnosis, *result.accepted)
        for host in cause.affects
    }
    skipped = "" if down.isdisjoint(problem.cause.hosts) else promises.STILL_SERVED
    return [result for result in run.scenarios if result.id != skipped and is_conclusive(result, problem)]


def is_conclusive(result: Scenario, problem: OpenProblem) -> bool:
    """Whether a result shows if a problem still exists. A scenario is unsupported once its subject is removed."""
    has_result = result.verdict in {*CONCLUSIVE_VERDICTS, Verdict.UNSUPPORTED}
    if result.id not in problem.scenarios or not has_result:
        return False
    skipped = {name for gap in result.not_judged for name in gap.names}
    return has_checked_host(result, problem.cause.affects) or skipped.isdisjoint(problem.cause.affects)


def _find_failure(result: Scenario, problem: OpenProblem) -> Cause | None:
    for cause in unresolved.list_failures(result):
        if problem.matches(result.id, cause):
            return replace(cause, warning=False)
    # A journey can fail in the same way with a different diagnosis.
    is_unconfirmed = (
        all(cause.suspect for cause in result.diagnosis) or problem.cause.suspect or not problem.cause.object
    )
    if result.verdict is Verdict.FAIL and is_unconfirmed and not _is_check(result):
        return next(iter(result.diagnosis), problem.cause)
    return None
