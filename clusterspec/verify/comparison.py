"""Separates the findings that a change caused from pre-existing and unrelated ones.

`Comparison.age` classifies a finding in two steps. It first compares the finding with the baseline, which is the last
run before the change. It then checks whether an old finding is left over from a change, and so still counts as new.

A fingerprint summarizes the cluster's objects at one time. A snapshot check is a scenario that only evaluates health
rules on those objects.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator, Mapping
from dataclasses import replace
from datetime import timedelta
from functools import cached_property
from typing import Literal

from clusterspec import changes, text
from clusterspec.changes import Difference, Fingerprint, admission, origin
from clusterspec.findings.ref import Ref
from clusterspec.health.logs.rules import ERROR_LOGGED
from clusterspec.health.scenarios.definitions import SCENARIOS
from clusterspec.reports import findings
from clusterspec.reports.findings import get_finding_key
from clusterspec.reports.model import Cause, Run, Scenario, Verdict
from clusterspec.reports.run_evaluation import RunEvaluation, evaluate_run
from clusterspec.runner.scenario_ids import POD_DRY_RUN
from clusterspec.verify import unresolved
from clusterspec.verify._records import Series, identify
from clusterspec.verify.earlier import BaselineRun
from clusterspec.verify.state_file import VerificationState
from clusterspec.websites import promises

Age = Literal["new", "still there", "older"]
"""How a finding relates to the change. Only "new" findings can fail the verification.

* "new": This change caused it, or it is left over from another change (`Comparison.is_unresolved`).
* "still there": The baseline has it too.
* "older": The baseline lacks it, but the change did not cause it. It is reported as unrelated.
"""
_SNAPSHOT_SCENARIOS = frozenset(subject.id for subject in SCENARIOS.values())
_CLOCK_SKEW = timedelta(seconds=30)
"""The tolerated clock skew between the nodes and the API server."""


class Comparison:
    """Compares the cluster's current state with a baseline run. Without a baseline, every finding is new.

    Pass ``is_of_a_commit`` if a commit is being verified, even if it changed no object. ``committed`` is the commit's
    time in ISO 8601.

    Attributes:
        earlier: The baseline run, if any.
        before: The fingerprint of the baseline run, if known.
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
        self.earlier, self.now, self._is_of_a_commit = earlier, now, is_of_a_commit
        self._committed = text.parse_utc_time(committed)
        self.before = earlier.fingerprint if earlier else None
        self.repeated: RunEvaluation | None = None
        self.state = VerificationState()
        self.series = Series((), "", self.before, now)
        self._baseline_causes = {
            get_finding_key(cause): cause for cause in (earlier.causes if earlier else ())
        }
        self._already_failing = {
            name for cause in self._baseline_causes.values() for name in (cause.object, *cause.effects)
        }

    @classmethod
    def of_repetition(cls, run: Run) -> Comparison:
        """Compare with a run whose scenarios are repeated. The change need not be visible in any object."""
        comparison = cls(BaselineRun(run, None), Fingerprint(run.started))
        comparison.repeated = evaluate_run(run)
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
        if self.before is None or self._has_node_changed():
            return True
        return bool(self.differences and changes.list_changes_on_path(self.before, self.now, [ref]))

    def age(self, scenario: str, cause: Cause) -> Age:
        """Classify a scenario's finding as "new", "still there" or "older"."""
        age = self._compare_with_baseline(scenario, cause)
        return "new" if age == "new" or self.is_unresolved(scenario, cause) else age

    def is_introduced(self, scenario: str, cause: Cause) -> bool:
        """Whether a finding began with this change, as opposed to being left unresolved by it."""
        return self._compare_with_baseline(scenario, cause) == "new"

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
            if is_edited or self._began_after_earlier_edit(cause, self.series.activated):
                return True
        return self.find_unverified_change(scenario, cause) is not None

    def _began_after_earlier_edit(self, cause: Cause, objects: Collection[Ref]) -> bool:
        """Whether a problem depends on one of these objects, and began after an earlier change to it."""
        original = self.series.rewind(lambda record, _: record.object in objects) if objects else None
        if original is None:
            return False
        began, changed_after = text.parse_utc_time(cause.since), text.parse_utc_time(original.taken)
        if began is None or changed_after is None or began < changed_after:
            return False
        changes_on_path = origin.find_changes(original, self.now, cause)
        return any(identify(change.object) in objects for change in changes_on_path)

    def find_unverified_change(self, scenario: str, cause: Cause) -> tuple[Fingerprint, Fingerprint] | None:
        """Return the states before and after an earlier, unverified change that is responsible for a problem."""
        if self.earlier is None:
            return None
        return unresolved.find_unverified_change(
            self.earlier, self.now, scenario, cause, self.state.last_settled
        )

    def _compare_with_baseline(self, scenario: str, cause: Cause) -> Age:
        # A URL that stopped working is a problem only in the first run that notices it.
        if self.earlier is None or (scenario == promises.STILL_SERVED and not cause.warning):
            return "new"
        was_found = not findings.get_finding_keys(cause).isdisjoint(self._baseline_causes)
        if not was_found and scenario not in _SNAPSHOT_SCENARIOS:
            was_found = self.earlier.had_finding(scenario, cause)
        if was_found:
            has_spread = self._has_spread(cause) or self._rejects_more_pods(scenario, cause)
            return "new" if has_spread else "still there"
        return "older" if self._is_unrelated(scenario, cause) else "new"

    def _is_unrelated(self, scenario: str, cause: Cause) -> bool:
        """Whether a finding that the baseline lacks is shown not to come from the change."""
        has_changed_path = self.before is None or unresolved.has_changed_path(self.before, self.now, cause)
        if scenario == promises.URGENT_ALERTS:  # An alert fires minutes after its cause.
            return not has_changed_path or self._began_before_the_change(cause)
        if has_changed_path:
            return False
        if scenario in _SNAPSHOT_SCENARIOS:
            # An object that was already failing may report a different reason now, as a crashing pod does.
            if cause.object in self._already_failing:
                return True
        # Unlike a snapshot check, a scenario may run for the first time since an earlier change.
        elif self._began_after_earlier_edit(cause, self.series.differences):
            return False
        # The dry run covers the whole cluster, so it also finds old rejections far from the change.
        is_old_rejection = scenario == POD_DRY_RUN and not self._may_have_caused_rejection(cause)
        return is_old_rejection or self._began_before_the_change(cause)

    @staticmethod
    def has_snapshot_check(scenarios: Iterable[str]) -> bool:
        """Whether any of these scenarios is a snapshot check, which every verification runs."""
        return not _SNAPSHOT_SCENARIOS.isdisjoint(scenarios)

    def new(self, scenarios: Iterable[Scenario]) -> Iterator[Cause]:
        """Yield the new findings that made these scenarios fail."""
        for scenario in scenarios:
            yield from (cause for cause in scenario.diagnosis if self.age(scenario.id, cause) == "new")

    def _has_spread(self, cause: Cause) -> bool:
        """Whether a pre-existing cause now also breaks an object that the change touched."""
        changed_objects = {
            str(difference.object)
            for difference in self.differences
            if unresolved.affects_behaviour(difference)
        }
        return any(
            effect in changed_objects and effect not in self._already_failing for effect in cause.effects
        )

    def _may_have_caused_rejection(self, cause: Cause) -> bool:
        # Without a difference, the change is to something that no fingerprint records, so it cannot be ruled out.
        return not self.differences or any(
            admission.may_cause_rejection(difference, cause)
            for difference in (*self.differences, *self.series.differences.values())
        )

    def _rejects_more_pods(self, scenario: str, cause: Cause) -> bool:
        """Whether the change made a quota or webhook reject the pods of further workloads."""
        last_result = self.earlier.last_result(scenario) if self.earlier and scenario == POD_DRY_RUN else None
        if last_result is None:
            return False
        old_causes = [old for old in last_result.diagnosis if old.object == cause.object]
        rejected_before = {workload for old in old_causes for workload in old.effects}
        newly_rejected = tuple(workload for workload in cause.effects if workload not in rejected_before)
        # A run of an earlier release may not list the workloads.
        if not (rejected_before and newly_rejected):
            return False
        return self._may_have_caused_rejection(replace(cause, effects=newly_rejected))

    def _has_node_changed(self) -> bool:
        return any(difference.object.kind == "Node" for difference in self.differences)

    def _began_before_the_change(self, cause: Cause) -> bool:
        if cause.suspect and cause.reason == ERROR_LOGGED.reason:
            return False  # an old error in a log does not show that the failure is old
        began = text.parse_utc_time(cause.since)
        if began is None or self._has_node_changed():
            return False
        if not self.differences:
            # A commit may fail before it changes an object, or change only the value of a Secret.
            committed = self._committed if self._is_of_a_commit else None
            return committed is not None and began < committed - _CLOCK_SKEW
        change_times = [text.parse_utc_time(difference.at) for difference in self.differences]
        return all(moment is not None and began < moment - _CLOCK_SKEW for moment in change_times)
