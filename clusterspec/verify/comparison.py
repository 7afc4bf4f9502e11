"""Compares the cluster with the baseline, which is the last run before a change.

`Comparison` holds what is known about one push: the changed objects, and what earlier verifications left open. `_age`
uses that to decide whether a finding is new.

A fingerprint summarizes the cluster's objects at one time. A snapshot check is a scenario that only evaluates health
rules on those objects.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from functools import cached_property
from typing import Literal

from clusterspec import changes, text
from clusterspec.changes import Difference, Fingerprint
from clusterspec.findings.ref import Ref
from clusterspec.health.scenarios.definitions import SCENARIOS
from clusterspec.reports import findings
from clusterspec.reports.findings import get_finding_key
from clusterspec.reports.model import Cause, Run, Scenario, Verdict
from clusterspec.reports.run_evaluation import RunEvaluation, evaluate_run
from clusterspec.verify import _age, unresolved
from clusterspec.verify._records import Series
from clusterspec.verify.earlier import BaselineRun
from clusterspec.verify.state_file import VerificationState

Age = Literal["new", "still there", "older"]
"""How a finding relates to the change. Only "new" findings can fail the verification.

* "new": This change caused it, or it is left over from another change (`Comparison.is_unresolved`).
* "still there": The baseline has it too.
* "older": The baseline lacks it, but the change did not cause it. It is reported as unrelated.
"""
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
        if self.before is None or _age.has_node_changed(self):
            return True
        return bool(self.differences and changes.list_changes_on_path(self.before, self.now, [ref]))

    def age(self, scenario: str, cause: Cause) -> Age:
        """Classify a scenario's finding as "new", "still there" or "older"."""
        age = _age.compare_with_baseline(self, scenario, cause)
        return "new" if age == "new" or self.is_unresolved(scenario, cause) else age

    def is_introduced(self, scenario: str, cause: Cause) -> bool:
        """Whether a finding began with this change, as opposed to being left unresolved by it."""
        return _age.compare_with_baseline(self, scenario, cause) == "new"

    def is_unresolved(self, scenario: str, cause: Cause) -> bool:
        """Whether a finding counts as "new" even if it predates this change.

        That is so if an earlier verification reported it, if this change edited its object, or if it stems from an
        earlier change that has only now taken effect or was never verified.
        """
        return _age.is_left_over(self, scenario, cause)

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
