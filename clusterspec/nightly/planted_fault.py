"""Chooses one fault to inject per nightly run, and checks that its scenarios detect it.

If they still pass, the suite is not observing the cluster, and a green result cannot be trusted.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from datetime import date

from clusterspec import text
from clusterspec.diagnosis.causes import name_of
from clusterspec.faults.fault import Fault
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.provisioning.target import Target
from clusterspec.reports.judge import Judged, Result
from clusterspec.reports.model import Run, Scenario, Verdict

OBSERVERS = 8
"""The maximum number of scenarios that must detect the fault. Each one waits for its full timeout."""
WITNESSES = 3
"""The number of unrelated control scenarios, which must still pass."""
_NOTICED = frozenset({Verdict.FAIL, Verdict.UNKNOWN})


@dataclass(frozen=True, slots=True)
class Plan:
    """A fault, the scenarios that must fail (``turned``), and controls that must pass (``witnesses``)."""

    fault: Fault
    turned: tuple[Scenario, ...]
    witnesses: tuple[Scenario, ...]

    @property
    def tests(self) -> tuple[str, ...]:
        """The tests to run."""
        return tuple(each.node for each in (*self.turned, *self.witnesses))


def planned(faults: Iterable[Fault], day: date, green: Judged, target: Target) -> Plan | None:
    """Choose the next fault in the daily rotation that can be injected and that a passing scenario covers.

    Only conformance scenarios count, since the others disrupt the cluster themselves.
    """
    known = sorted(faults, key=lambda fault: fault.slug)
    first = day.toordinal() % len(known) if known else 0
    observing = sorted(filter(_observes, green.results), key=lambda each: each.scenario.seconds)
    for fault in (*known[first:], *known[:first]):
        turned = [each.scenario for each in observing if fault.turns(name_of(each.scenario))]
        spared = [
            each.scenario for each in observing if not fault.alone and fault.must_pass(name_of(each.scenario))
        ]
        if turned and _possible(fault, target):
            return Plan(fault, tuple(turned[:OBSERVERS]), tuple(spared[:WITNESSES]))
    return None


def _possible(fault: Fault, target: Target) -> bool:
    """Whether the fault can be injected now; changes nothing."""
    try:
        if fault.kind.available(target) is not None:
            return False
        fault.kind.before(target)
    except (CannotObserve, LookupError, OSError):
        return False
    return True


def _observes(result: Result) -> bool:
    return result.verdict is Verdict.PASS and "conformance" in result.scenario.tags


def unseen(plan: Plan, run: Run) -> Sequence[str]:
    """Return error messages for scenarios that missed the fault and for controls that did not pass."""
    verdicts = {each.id: each.verdict for each in run.scenarios}
    blind = [each.id for each in plan.turned if verdicts.get(each.id) not in _NOTICED]
    hit = [each.id for each in plan.witnesses if verdicts.get(each.id) is not Verdict.PASS]
    said = (
        [f"The fault {plan.fault.slug} was injected, but not detected by {text.listed(blind)}."]
        if blind
        else []
    )
    said += (
        [f"The fault {plan.fault.slug} should not affect {text.listed(hit)}, which did not pass."]
        if hit
        else []
    )
    return said
