"""Plants one fault a night, which must turn its scenarios red.

If they stay green, the suite observes nothing, and a green night means nothing.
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
"""The maximum number of scenarios that must notice the fault: each waits for its whole timeouts."""
WITNESSES = 3
"""The number of scenarios that run beside those of the fault, and must stay green."""
_NOTICED = frozenset({Verdict.FAIL, Verdict.UNKNOWN})


@dataclass(frozen=True, slots=True)
class Plan:
    """A fault, the scenarios that it must turn red, and others that it must not."""

    fault: Fault
    turned: tuple[Scenario, ...]
    witnesses: tuple[Scenario, ...]

    @property
    def tests(self) -> tuple[str, ...]:
        """The tests to run."""
        return tuple(each.node for each in (*self.turned, *self.witnesses))


def planned(faults: Iterable[Fault], day: date, green: Judged, target: Target) -> Plan | None:
    """Return the plan for a day: the next fault by rotation that can be planted, and that a green scenario observes.

    Only conformance scenarios count, since the others break something themselves.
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
    """Whether the fault can be planted now; changes nothing."""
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
    """Return sentences about scenarios that do not have the verdict that the planted fault demands."""
    verdicts = {each.id: each.verdict for each in run.scenarios}
    blind = [each.id for each in plan.turned if verdicts.get(each.id) not in _NOTICED]
    hit = [each.id for each in plan.witnesses if verdicts.get(each.id) is not Verdict.PASS]
    said = (
        [f"The fault {plan.fault.slug} was planted, and not noticed by {text.listed(blind)}."]
        if blind
        else []
    )
    said += (
        [f"The fault {plan.fault.slug} must not concern {text.listed(hit)}, which did not pass."]
        if hit
        else []
    )
    return said
