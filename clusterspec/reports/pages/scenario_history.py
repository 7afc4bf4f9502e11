"""Prepares the table of scenario states for the pages: strips of past verdicts, and the state of each category."""

from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from functools import cache

from clusterspec.reports.evaluation import trends
from clusterspec.reports.evaluation.states import ScenarioState, StateTable
from clusterspec.reports.pages import charts
from clusterspec.reports.record import chapters
from clusterspec.reports.record.model import Verdict
from clusterspec.reports.record.past import PastRun

_SEVERITY = (Verdict.FAIL, Verdict.UNKNOWN, Verdict.NOT_RUN)


class RunSeries:
    """Numbers the lists of runs that a page's strips stand for, so that a click on a bar can open its run."""

    def __init__(self) -> None:
        self._numbers: dict[tuple[str, ...], int] = {}
        self._runs: dict[str, PastRun] = {}

    def add(self, runs: Sequence[PastRun]) -> int:
        """Return the number of a list of runs, which is oldest first."""
        self._runs |= {run.id: run for run in runs}
        return self._numbers.setdefault(tuple(run.id for run in runs), len(self._numbers))

    @property
    def runs(self) -> list[PastRun]:
        """The runs of all lists, newest first."""
        return sorted(self._runs.values(), key=lambda run: run.id, reverse=True)

    def encode(self) -> str:
        """Return the lists as positions in `runs`, such as "2,1,0|2,0"."""
        positions = {run.id: str(position) for position, run in enumerate(self.runs)}
        return "|".join(",".join(positions[name] for name in ids) for ids in self._numbers)


@dataclass(frozen=True, slots=True)
class ScenarioHistory:
    """A scenario's state. ``strip`` is None for its first run; ``tendency`` says if it has regressed or is flapping."""

    state: ScenarioState
    strip: charts.VerdictStrip | None
    tendency: trends.FailureTrend


@dataclass(frozen=True, slots=True)
class CategoryState:
    """The state of a category.

    Attributes:
        verdict: The worst verdict of its red scenarios, or else ``pass``.
        strip: Whether one of its scenarios was red after each run that contained the category.
        time: When its oldest open failure began. Without one, the time of its oldest result.
        known: The number of its known failures.
        is_stale: Whether that oldest result is stale.

    """

    title: str
    verdict: Verdict
    strip: charts.VerdictStrip
    time: str
    known: int
    is_stale: bool

    @property
    def share(self) -> float:
        """The percentage of runs after which the category was green, rounded down so that 100 means all."""
        return 1000 * (self.strip.runs - self.strip.reds) // self.strip.runs / 10


def build_histories(table: StateTable, ids: Iterable[str], series: RunSeries) -> dict[str, ScenarioHistory]:
    """Return the history of each of these scenarios that has one."""

    # Most scenarios have the same verdicts in the same runs.
    @cache
    def draw(
        verdicts: tuple[Verdict, ...], number: int
    ) -> tuple[charts.VerdictStrip | None, trends.FailureTrend]:
        return charts.strip(verdicts, number) if verdicts[1:] else None, trends.classify_verdicts(verdicts)

    groups: dict[int, list[ScenarioState]] = {}
    for state in filter(None, map(table.states.get, ids)):
        groups.setdefault(id(state.runs), []).append(state)
    histories: dict[str, ScenarioHistory] = {}
    for states in groups.values():
        recent, names = [*states[0].runs[: charts.MAX_RUNS]][::-1], [state.id for state in states]
        number = series.add(recent)
        columns = zip(*(map(run.verdicts.__getitem__, names) for run in recent), strict=True)
        for state, verdicts in zip(states, columns, strict=True):
            histories[state.id] = ScenarioHistory(state, *draw(verdicts, number))
    return histories


def build_categories(table: StateTable, series: RunSeries) -> dict[str, CategoryState]:
    """Return the categories in which a scenario has passed or failed, by key and in display order."""
    tested: dict[str, list[ScenarioState]] = {}
    for state in table.states.values():
        if state.verdict is Verdict.PASS or state.verdict.red:
            tested.setdefault(chapters.normalize_name(state.run.chapters[state.id]), []).append(state)
    red_after = {run.id: red for run, red in table.trace_red()}
    stale = table.list_stale()
    categories: dict[str, CategoryState] = {}
    for key in sorted(tested, key=chapters.get_sort_key):
        states, ids = tested[key], {state.id for state in tested[key]}
        lists = {id(state.runs): state.runs for state in states}.values()
        containing = {run.id: run for runs in lists for run in runs[: charts.MAX_RUNS]}
        recent = [containing[name] for name in sorted(containing)[-charts.MAX_RUNS :]]
        bars = [Verdict.PASS if ids.isdisjoint(red_after[run.id]) else Verdict.FAIL for run in recent]
        red = [state for state in states if state.is_red]
        oldest = min(states, key=lambda state: state.run.id)
        categories[key] = CategoryState(
            title=chapters.title(key),
            verdict=min((state.verdict for state in red), key=_SEVERITY.index, default=Verdict.PASS),
            strip=charts.strip(bars, series.add(recent)),
            time=min((state.get_time(state.failures[-1]) for state in red), default=oldest.get_time()),
            known=sum(state.is_known_failure for state in states),
            is_stale=oldest.id in stale,
        )
    return categories
