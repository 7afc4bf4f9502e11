"""Chooses one fault to inject after a passing nightly run, and checks that the scenarios detect it.

If the scenarios that the fault must break still pass, the suite is not really observing the cluster, and the passing
result cannot be trusted.
"""

from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from datetime import date

from clusterspec.check.diagnosis.causes import get_scenario_name
from clusterspec.core import text
from clusterspec.lab.faults.fault import Fault
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.reports.evaluation.run_evaluation import RunEvaluation, ScenarioResult
from clusterspec.reports.record.model import Run, Scenario, Verdict
from clusterspec.target.target import Target

MAX_DETECTORS = 8
"""The maximum number of scenarios that must detect the fault. Each one waits for its full timeout."""
CONTROL_COUNT = 3
"""The number of unrelated control scenarios, which must still pass."""
_DETECTION_VERDICTS = frozenset({Verdict.FAIL, Verdict.UNKNOWN})


@dataclass(frozen=True, slots=True)
class InjectionPlan:
    """A fault to inject, and the scenarios to run while it is active.

    Attributes:
        turned: The scenarios that must detect the fault: their verdict must turn from pass to fail or unknown.
        witnesses: Unrelated control scenarios, which must still pass.

    """

    fault: Fault
    turned: tuple[Scenario, ...]
    witnesses: tuple[Scenario, ...]

    @property
    def tests(self) -> tuple[str, ...]:
        """The pytest node ids of the scenarios to run."""
        return tuple(scenario.node for scenario in (*self.turned, *self.witnesses))


def plan_injection(
    faults: Iterable[Fault], day: date, green: RunEvaluation, target: Target
) -> InjectionPlan | None:
    """Choose the next fault in the daily rotation that can be injected and that a passing scenario covers.

    `green` is the evaluation of the run that just passed, and `target` is the cluster. Only conformance scenarios
    count, since the others disrupt the cluster themselves. A fault that is marked `alone` gets no control scenarios.
    Return None if no fault qualifies.
    """
    sorted_faults = sorted(faults, key=lambda fault: fault.slug)
    start_index = day.toordinal() % len(sorted_faults) if sorted_faults else 0
    passing = [result.scenario for result in green.results if _is_passing_conformance(result)]
    passing.sort(key=lambda scenario: scenario.seconds)
    for fault in (*sorted_faults[start_index:], *sorted_faults[:start_index]):
        detectors = [
            scenario for scenario in passing if fault.is_expected_to_fail(get_scenario_name(scenario))
        ]
        controls = [
            scenario
            for scenario in passing
            if not fault.alone and fault.must_pass(get_scenario_name(scenario))
        ]
        if detectors and _can_inject(fault, target):
            return InjectionPlan(fault, tuple(detectors[:MAX_DETECTORS]), tuple(controls[:CONTROL_COUNT]))
    return None


def _can_inject(fault: Fault, target: Target) -> bool:
    """Whether the cluster supports the fault and its current state can be read. Changes nothing."""
    try:
        if fault.kind.available(target) is not None:
            return False
        fault.kind.before(target)
    except CannotObserve, LookupError, OSError:
        return False
    return True


def _is_passing_conformance(result: ScenarioResult) -> bool:
    return result.verdict is Verdict.PASS and "conformance" in result.scenario.tags


def check_detection(plan: InjectionPlan, run: Run) -> Sequence[str]:
    """Return error messages for scenarios that missed the fault and for controls that did not pass."""
    verdicts = {scenario.id: scenario.verdict for scenario in run.scenarios}
    undetected = [
        scenario.id for scenario in plan.turned if verdicts.get(scenario.id) not in _DETECTION_VERDICTS
    ]
    failed_controls = [
        scenario.id for scenario in plan.witnesses if verdicts.get(scenario.id) is not Verdict.PASS
    ]
    errors: list[str] = []
    if undetected:
        names = text.join_with_and(undetected)
        errors.append(f"The fault {plan.fault.slug} was injected, but not detected by {names}.")
    if failed_controls:
        names = text.join_with_and(failed_controls)
        errors.append(f"The fault {plan.fault.slug} should not affect {names}, which did not pass.")
    return errors
