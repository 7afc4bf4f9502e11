"""Says what a run did not test, and why."""

from collections.abc import Iterator
from dataclasses import dataclass

from clusterspec.reports.evaluation.run_evaluation import RunEvaluation
from clusterspec.reports.evaluation.states import ScenarioState, StateTable
from clusterspec.reports.record.model import Run, Scenario, Verdict

_KINDS = {
    "disruptive": "failover and other disruptive tests",
    "bootstrap": "the tests of a rebuild",
    "decision": "repository checks",
    "conformance": "conformance tests",
    "planned": "planned features",
}
"""What the scenarios of each profile are, starting with those that a reader would miss most."""
_MISSING_CAPABILITY = "this target does not allow: "
_ADVICE_BY_CAPABILITY = {
    "throwaway": "they need a throwaway cluster (`--target=throwaway`)",
    "units": "they inspect the units of a lab's build",
    "rebuild": "they rebuild the cluster, which needs the lab or `--target=terraform`",
    "second-bootstrap": "they repeat the bootstrap, which needs `rebuild.repeatable`",
    "power": "they switch nodes off, which needs `capabilities.power`",
    "processes": "they stop processes on the hosts, which only the lab allows",
    "reboot": "they reboot a node, which needs `capabilities.reboot`",
    "blackout": "they switch all nodes off, which needs `capabilities.blackout`",
}


@dataclass(frozen=True, slots=True)
class Untested:
    """Scenarios that were not tested for one reason.

    Attributes:
        skipped: Those that are in the run.
        unselected: The ids of the others, each with its state from other runs, if any.

    """

    why: str
    skipped: tuple[Scenario, ...] = ()
    unselected: tuple[tuple[str, ScenarioState | None], ...] = ()

    @property
    def count(self) -> int:
        """The number of scenarios."""
        return len(self.skipped) + len(self.unselected)


def list_untested(run: Run, judged: RunEvaluation, table: StateTable) -> list[Untested]:
    """Return each scenario that was not selected, is unsupported or is planned, under its one reason."""
    by_reason: dict[str, list[Scenario]] = {}
    for result in judged.results:
        if result.verdict is Verdict.UNSUPPORTED:
            advice = _ADVICE_BY_CAPABILITY.get(result.reason.removeprefix(_MISSING_CAPABILITY).rstrip("."))
            by_reason.setdefault(f"unsupported: {f'{advice}.' if advice else result.reason}", []).append(
                result.scenario
            )
        elif result.verdict is Verdict.PLANNED:
            by_reason.setdefault("planned, and not required yet.", []).append(result.scenario)
    skipped = (Untested(why, tuple(scenarios)) for why, scenarios in by_reason.items())
    return [*_group_unselected(run, table), *sorted(skipped, key=lambda group: -group.count)]


def _group_unselected(run: Run, table: StateTable) -> Iterator[Untested]:
    left_out = run.unselected.keys() - {scenario.id for scenario in run.scenarios}
    stale = table.list_stale()
    for profile in dict.fromkeys((*_KINDS, *run.unselected.values())):
        if ids := [name for name, its in run.unselected.items() if its == profile and name in left_out]:
            recent = sum(name in table.states and name not in stale for name in ids)
            others = "all have" if recent == len(ids) else f"{recent:,} have" if recent else "none has"
            why = f"not selected: {_KINDS.get(profile, 'other tests')}; {others} a recent result from another run."
            yield Untested(why, unselected=tuple((name, table.states.get(name)) for name in ids))
