"""The state of each scenario on one cluster, from the newest runs that contained it. All functions are pure.

The status page, the badge, the changes, the trends and the roadmap are views of this table.

A red scenario stays red until it passes, until the user excuses it, or until it is removed from the specification.
Becoming unsupported is not enough, because a run with fewer permissions has that effect too.
"""

from collections.abc import Container, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from datetime import datetime, timedelta
from itertools import pairwise

from clusterspec.core import text
from clusterspec.reports.evaluation.findings import RunFinding
from clusterspec.reports.record.model import Verdict
from clusterspec.reports.record.past import PastProblem, PastRun

STALE_AFTER = timedelta(hours=26)
"""A result older than this is stale. A nightly run, with its random delay, comes sooner."""
_REGULAR_RUNS = 12
_MIN_INTERVAL, _GRACE = timedelta(minutes=4), timedelta(minutes=20)


@dataclass(frozen=True, slots=True)
class ScenarioState:
    """One row of the table.

    Attributes:
        run: The run whose result counts.
        runs: All runs that contained the scenario, newest first.
        failures: The runs in which it has been red since it last was not, newest first.
        last_pass: The newest run in which it passed. It is only searched for a scenario that passes or is red.

    """

    id: str
    run: PastRun
    runs: Sequence[PastRun]
    failures: Sequence[PastRun]
    last_pass: PastRun | None

    @property
    def verdict(self) -> Verdict:
        """The verdict that counts."""
        return self.run.verdicts[self.id]

    @property
    def name(self) -> str:
        """The scenario's title."""
        return self.run.names[self.id]

    @property
    def is_red(self) -> bool:
        """Whether the scenario has a failure that nothing has cleared."""
        return bool(self.failures)

    @property
    def is_known_failure(self) -> bool:
        """Whether the scenario fails, but the user expects that."""
        return self.verdict is Verdict.FAIL and not self.failures

    @property
    def problems(self) -> list[PastProblem]:
        """The root causes of its failure."""
        return [problem for problem in self.run.problems if self.id in problem.scenarios]

    def get_time(self, run: PastRun | None = None) -> str:
        """Return when the scenario began in a run, by default in the run that counts."""
        run = run or self.run
        began = text.parse_utc_time(run.started)
        return text.format_timestamp(began + timedelta(seconds=run.starts[self.id])) if began else run.started


@dataclass(frozen=True, slots=True)
class StateTable:
    """The state of each scenario by id, and the runs of the cluster, newest first."""

    states: Mapping[str, ScenarioState]
    runs: Sequence[PastRun]

    @property
    def red(self) -> list[ScenarioState]:
        """The scenarios that are red."""
        return [state for state in self.states.values() if state.is_red]

    @property
    def verdicts(self) -> dict[str, Verdict]:
        """The verdict of each scenario."""
        return {name: state.verdict for name, state in self.states.items()}

    @property
    def verdict(self) -> Verdict:
        """The cluster's verdict. It is not green while a pass rests on a run with a flaw, such as a missing pin."""
        if red := {state.verdict for state in self.red}:
            return Verdict.FAIL if Verdict.FAIL in red else Verdict.UNKNOWN
        sources = [state.run for state in self.states.values() if state.verdict is Verdict.PASS]
        flawed = [run.verdict for run in sources if run.has_flaw]
        flawed += [run.verdict for run in self.runs[:1] if run.finished and not run.green]
        if flawed:
            return Verdict.FAIL if Verdict.FAIL in flawed else Verdict.UNKNOWN
        return Verdict.PASS if self.states else Verdict.UNKNOWN

    @property
    def findings(self) -> tuple[RunFinding, ...]:
        """The findings of each scenario's newest result."""
        scenarios: dict[tuple[str, str], list[str]] = {}
        for name, state in self.states.items():
            for finding in state.run.findings:
                if name in finding.scenarios:
                    scenarios.setdefault((finding.object, finding.reason), []).append(name)
        return tuple(RunFinding(*key, tuple(names)) for key, names in scenarios.items())

    def group_red(self, without: Container[str] = ()) -> list[tuple[PastProblem, list[ScenarioState]]]:
        """Return each root cause with the red scenarios that it explains, except `without`. Outages come first."""
        groups: dict[tuple[str, str], tuple[PastProblem, list[ScenarioState]]] = {}
        for state in (state for state in self.red if state.id not in without):
            for problem in state.problems or [PastProblem("Cause unknown")]:
                groups.setdefault((state.run.id, problem.title), (problem, []))[1].append(state)
        return sorted(groups.values(), key=lambda group: (not group[0].affects, -len(group[1])))

    def list_stale(self) -> set[str]:
        """Return the scenarios whose result was already stale when the newest run ended."""
        if not self.runs or not (newest := _get_end(self.runs[0])):
            return set()
        sources = {state.run.id: state.run for state in self.states.values()}
        old = {name for name, run in sources.items() if newest - (_get_end(run) or newest) > STALE_AFTER}
        return {name for name, state in self.states.items() if state.run.id in old}

    def predict_overdue(self) -> str:
        """Return the time from which the lack of another run means that the runs have stopped.

        Frequent, regular runs get two intervals and 20 minutes, as in the Prometheus rules.
        """
        if not self.runs or not (newest := _get_end(self.runs[0])):
            return ""
        starts = filter(None, (text.parse_utc_time(run.started) for run in self.runs[:_REGULAR_RUNS]))
        gaps = [later - earlier for later, earlier in pairwise(starts)]
        is_regular = len(gaps) == _REGULAR_RUNS - 1 and _MIN_INTERVAL < max(gaps) < 2 * sum(
            gaps, timedelta()
        ) / len(gaps)
        return text.format_timestamp(
            newest + (min(2 * max(gaps) + _GRACE, STALE_AFTER) if is_regular else STALE_AFTER)
        )

    def trace_red(self) -> Iterator[tuple[PastRun, frozenset[str]]]:
        """Yield each run, oldest first, with the scenarios that were red after it."""
        red = frozenset[str]()
        for run in reversed(self.runs):
            red = run.red.union(name for name in red if name in self.states and not _clears(run, name))
            yield run, red

    def as_run(self) -> PastRun:
        """Return the newest run, with the results of the whole table instead of its own."""
        return replace(
            self.runs[0],
            verdicts=self.verdicts,
            names={name: state.name for name, state in self.states.items()},
            causes={
                name: state.run.causes[name]
                for name, state in self.states.items()
                if name in state.run.causes
            },
            findings=self.findings,
        )


def build_table(runs: Sequence[PastRun]) -> StateTable:
    """Build the table from the runs of one cluster, newest first."""
    positions = {id(run): position for position, run in enumerate(runs)}
    # The newest run of each inventory and set of features that says which scenarios exist.
    witnesses = {(run.target, run.suites): run for run in reversed(runs) if run.unselected is not None}
    newest_first = sorted(witnesses.values(), key=lambda run: positions[id(run)])
    states: dict[str, ScenarioState] = {}
    for name, containing in _index_by_scenario(runs).items():
        newest = containing[0]
        later = (run for run in newest_first if positions[id(run)] < positions[id(newest)])
        witness = next((run for run in later if speaks_for(run.target, run.suites, newest)), None)
        if witness is None or witness.has_in_specification(name):
            states[name] = _trace_scenario(name, containing)
    return StateTable(states, runs)


def find_closest(states: Iterable[ScenarioState]) -> ScenarioState | None:
    """Of scenarios with one cause, return the one that passed last. The cause has begun after that."""
    return max(
        states,
        key=lambda state: (state.get_time(state.last_pass) if state.last_pass else "", -len(state.failures)),
        default=None,
    )


def speaks_for(target: str, suites: Iterable[str], earlier: PastRun) -> bool:
    """Whether a scenario of an earlier run was removed if a run with this inventory and these suites lacks it."""
    return target == earlier.target and set(earlier.suites).issubset(suites)


def _index_by_scenario(runs: Sequence[PastRun]) -> dict[str, Sequence[PastRun]]:
    """Return the runs that contain each scenario. Scenarios that always ran together share one list."""
    # Runs with the same scenarios share their `names`, so the work grows with the number of selections, not of runs.
    selections = {id(run.names): run.names for run in runs}
    keys_by_scenario: dict[str, list[int]] = {}
    for key, names in selections.items():
        for name in names:
            keys_by_scenario.setdefault(name, []).append(key)
    groups = {name: frozenset(keys) for name, keys in keys_by_scenario.items()}
    lists = {keys: [run for run in runs if id(run.names) in keys] for keys in set(groups.values())}
    return {name: lists[keys] for name, keys in groups.items()}


def _trace_scenario(name: str, runs: Sequence[PastRun]) -> ScenarioState:
    failures: list[PastRun] = []
    for run in runs:
        if name in run.red:
            failures.append(run)
        elif _clears(run, name):
            break
    passes = (run for run in (runs if failures else runs[:1]) if run.verdicts[name] is Verdict.PASS)
    return ScenarioState(name, (failures or runs)[0], runs, failures, next(passes, None))


def _clears(run: PastRun, name: str) -> bool:
    return run.verdicts.get(name) in (Verdict.PASS, Verdict.PLANNED) or name in run.excused


def _get_end(run: PastRun) -> datetime | None:
    began = text.parse_utc_time(run.started)
    return began and began + timedelta(seconds=run.seconds)
