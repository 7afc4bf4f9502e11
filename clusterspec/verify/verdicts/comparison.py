"""Compares the cluster with the baseline, which is the last run before a change.

`Comparison` holds what is known about one push: the changed objects, and what earlier verifications left open.
`Comparison.age` asks two questions, in this order:

1. `_compare_with_baseline`: did the finding begin with this change?
2. `Comparison.is_unresolved`: if not, did an earlier change cause it, or did this change fail to fix it?

For example, push 1 breaks a Deployment. The baseline lacks the crash, and the Deployment has changed, so the crash is
"new". Push 2 is unrelated. Its baseline has the crash ("still there"), but so does the state file, so it is left over.

A fingerprint summarizes the cluster's objects at one time. A snapshot check is a scenario that only evaluates health
rules on those objects.
"""

from collections.abc import Collection, Iterable, Iterator, Mapping
from dataclasses import replace
from datetime import timedelta
from functools import cached_property
from typing import Literal

from clusterspec.check.health.logs.rules import ERROR_LOGGED
from clusterspec.check.health.scenarios.definitions import SCENARIOS
from clusterspec.check.websites import promises
from clusterspec.core import text
from clusterspec.core.findings.ref import Ref
from clusterspec.core.scenario_ids import POD_DRY_RUN
from clusterspec.reports.evaluation import findings
from clusterspec.reports.evaluation.findings import get_finding_key, get_finding_keys
from clusterspec.reports.evaluation.run_evaluation import RunEvaluation, evaluate_run
from clusterspec.reports.record.model import Cause, Run, Scenario, Verdict
from clusterspec.verify import changes
from clusterspec.verify.changes import Difference, Fingerprint, admission, origin
from clusterspec.verify.memory.change_records import Series, identify
from clusterspec.verify.memory.earlier import BaselineRun
from clusterspec.verify.memory.state_file import VerificationState
from clusterspec.verify.verdicts import unresolved

Age = Literal["new", "still there", "older"]
"""How a finding relates to the change. Only "new" findings can fail the verification.

* "new": This change caused it, or it is left over from another change (`Comparison.is_unresolved`).
* "still there": The baseline has it too.
* "older": The baseline lacks it, but the change did not cause it. It is reported as unrelated.
"""
_CLOCK_SKEW = timedelta(seconds=30)
"""The tolerated clock skew between the nodes and the API server."""
_SNAPSHOT_SCENARIOS = frozenset(subject.id for subject in SCENARIOS.values())


class Comparison:
    """Compares the cluster's current state with a baseline run. Without a baseline, every finding is new.

    Pass ``is_of_a_commit`` if a commit is being verified, even if it changed no object. ``committed`` is the commit's
    time in ISO 8601.

    Attributes:
        earlier: The baseline run, if any.
        before: The fingerprint of the baseline run, if known.
        committed: The time of the verified commit, if there is one.
        baseline_causes: The findings of the baseline run, by their keys.
        repeated: The baseline's results if this run repeats its scenarios, as `nightly --gate` does; otherwise None.
        state: The state file, which lists the problems that earlier verifications reported and that are still open.
        series: The objects that earlier changes edited, and that have not been exercised, reverted or accepted.
    """

    def __init__(
        self,
        earlier: BaselineRun | None,
        now: Fingerprint,
        *,
        is_of_a_commit: bool = False,
        committed: str = "",
    ) -> None:
        self.earlier, self.now = earlier, now
        self.committed = text.parse_utc_time(committed) if is_of_a_commit else None
        self.baseline_causes = {
            get_finding_key(cause): cause for cause in (earlier.causes if earlier else ())
        }
        self.before = earlier.fingerprint if earlier else None
        self.repeated: RunEvaluation | None = None
        self.state = VerificationState()
        self.series = Series((), "", self.before, now)

    @classmethod
    def of_repetition(cls, run: Run) -> Comparison:
        """Compare with a run whose scenarios are repeated. The change need not be visible in any object."""
        comparison = cls(BaselineRun(run, None), Fingerprint(run.started))
        comparison.repeated = evaluate_run(replace(run, conclusion=None))
        return comparison

    @cached_property
    def must_pass(self) -> Mapping[str, str]:
        """The names of the repeated scenarios that passed in the baseline and so must pass again, by their ids."""
        results = self.repeated.results if self.repeated else ()
        return {
            result.scenario.id: result.scenario.name for result in results if result.verdict is Verdict.PASS
        }

    def would_have_shown(self, cause: Cause, scenarios: tuple[str, ...]) -> bool:
        """Whether the repeated baseline run would have detected a finding. Always true without a repetition."""
        if self.repeated is None:
            return True
        verdicts = {result.scenario.id: result.verdict for result in self.repeated.results}
        seen = findings.RunFinding(cause.object, cause.reason, scenarios)
        return findings.would_have_shown(seen, findings.extract_from_results(self.repeated.results), verdicts)

    @cached_property
    def differences(self) -> tuple[Difference, ...]:
        """The objects that changed since the baseline; empty if that is unknown."""
        return changes.list_differences(self.before, self.now) if self.before else ()

    @property
    def removed(self) -> tuple[str, ...]:
        """The objects that the change removed, PVCs first."""
        refs = (difference.object for difference in self.differences if difference.action == "removed")
        return tuple(map(str, sorted(refs, key=lambda ref: ref.kind != "PersistentVolumeClaim")))

    @property
    def scenarios_to_repeat(self) -> list[str]:
        """The scenarios that found the open problems. They run even if this change does not affect them."""
        problems = (
            problem for problem in self.state.problems if not self.has_snapshot_check(problem.scenarios)
        )
        return sorted({scenario for problem in problems for scenario in problem.scenarios})

    def touches(self, ref: Ref) -> bool:
        """Whether anything on an object's dependency path has changed or may have changed."""
        if self.before is None or _has_node_changed(self):
            return True
        return bool(self.differences and changes.list_changes_on_path(self.before, self.now, [ref]))

    def age(self, scenario: str, cause: Cause) -> Age:
        """Classify a scenario's finding as "new", "still there" or "older"."""
        age = _compare_with_baseline(self, scenario, cause)
        return "new" if age == "new" or self.is_unresolved(scenario, cause) else age

    def is_introduced(self, scenario: str, cause: Cause) -> bool:
        """Whether a finding began with this change, as opposed to being left unresolved by it."""
        return _compare_with_baseline(self, scenario, cause) == "new"

    def is_unresolved(self, scenario: str, cause: Cause) -> bool:
        """Whether a finding counts as "new" even if it predates this change.

        That is so if an earlier verification reported it, if this change edited its object, or if it stems from an
        earlier change that has only now taken effect or was never verified.
        """
        if cause.warning and not (scenario == promises.STILL_SERVED and cause.since):
            return False
        if any(problem.matches(scenario, cause) for problem in self.state.problems):
            return True
        # An alert keeps firing for minutes after its cause is fixed.
        if not cause.object or cause.suspect or scenario == promises.URGENT_ALERTS:
            return False
        if not cause.warning:
            is_edited = self.before and unresolved.is_edited(self.before, self.now, cause)
            if is_edited or _began_after_earlier_edit(self, cause, self.series.activated):
                return True
        return self.find_unverified_change(scenario, cause) is not None

    def find_unverified_change(self, scenario: str, cause: Cause) -> tuple[Fingerprint, Fingerprint] | None:
        """Return the states before and after an earlier, unverified change that is responsible for a problem."""
        if self.earlier is None:
            return None
        return unresolved.find_unverified_change(
            self.earlier, self.now, scenario, cause, self.state.last_settled
        )

    @staticmethod
    def has_snapshot_check(scenarios: Iterable[str]) -> bool:
        """Whether any of these scenarios is a snapshot check, which every verification runs."""
        return not _SNAPSHOT_SCENARIOS.isdisjoint(scenarios)

    def new(self, scenarios: Iterable[Scenario]) -> Iterator[Cause]:
        """Yield the new findings that made these scenarios fail."""
        for scenario in scenarios:
            yield from (cause for cause in scenario.diagnosis if self.age(scenario.id, cause) == "new")


def _compare_with_baseline(comparison: Comparison, scenario: str, cause: Cause) -> Age:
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


def _has_node_changed(comparison: Comparison) -> bool:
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
    if began is None or _has_node_changed(comparison):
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
