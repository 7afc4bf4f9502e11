"""Renders ``roadmap.html``: the state of each roadmap line in every place (a cluster or lab variant).

In each place, the results come from the table of scenario states (`evaluation.states`).
"""

from collections import Counter
from collections.abc import Iterable, Iterator
from dataclasses import dataclass, replace
from itertools import groupby
from pathlib import Path
from typing import Any

from clusterspec.core import text
from clusterspec.reports.evaluation import roadmap
from clusterspec.reports.evaluation.line_causes import LineCauses
from clusterspec.reports.evaluation.roadmap import EvaluatedLine, State
from clusterspec.reports.evaluation.run_evaluation import ScenarioResult, evaluate_run
from clusterspec.reports.evaluation.states import build_table
from clusterspec.reports.evaluation.substitutes import (
    Environment,
    EvidenceKind,
    Provenance,
    count_bases,
    describe_counts,
)
from clusterspec.reports.exports.results import summarize
from clusterspec.reports.pages import templating
from clusterspec.reports.record import clusters
from clusterspec.reports.record.model import Roadmap, RoadmapLine, Run, Scenario, StandIn, Verdict
from clusterspec.reports.record.past import PastRun

PAGE = "roadmap.html"
REAL, STAND_INS, RED = "holds with real parts", "holds with stand-ins", "red"
STYLE_BY_STATE = {
    REAL: Verdict.PASS.value,
    STAND_INS: Verdict.PASS.value,
    State.HOLDS.value: State.HOLDS.look,
    RED: Verdict.FAIL.value,
    State.PLANNED.value: State.PLANNED.look,
    State.NOT_COVERED.value: State.NOT_COVERED.look,
}
"""The states of a line on this page, with the verdict whose icon and colour each has."""


@dataclass(frozen=True, slots=True)
class SourceRun:
    """A run that is saved in `folder`. `place` names the cluster or the lab variants that it tested.

    `page` is the path of its report relative to ``roadmap.html``, if it has one.
    """

    place: str
    run: Run
    folder: Path
    page: str = ""

    @property
    def commit(self) -> str:
        """The specification's commit, or else its release. For a lab this also identifies the platform."""
        return self.run.versions.get("specification", "").rpartition("+")[2] or "an unknown commit"


@dataclass(frozen=True, slots=True)
class ClusterResults:
    """The result that counts for each scenario in one place, and its newest roadmap.

    `sources` maps each scenario id to the run that its result comes from. `pinned` has the ids of the scenarios
    that the file of expected results requires to run.
    """

    name: str
    roadmap: Roadmap | None
    causes: LineCauses
    results: dict[str, ScenarioResult]
    sources: dict[str, SourceRun]
    pinned: set[str]


@dataclass(frozen=True, slots=True)
class _EvaluatedSource:
    source: SourceRun
    summary: PastRun
    results: dict[str, ScenarioResult]
    pinned: set[str]

    @classmethod
    def of(cls, source: SourceRun) -> _EvaluatedSource:
        run, evaluation = source.run, evaluate_run(source.run)
        # The steps and evidence of many runs would fill the memory. Of two records of a scenario, the red one counts.
        slim = {
            result.scenario.id: replace(
                result,
                scenario=Scenario(result.scenario.id, "", result.scenario.name, result.scenario.verdict),
            )
            for result in sorted(evaluation.results, key=lambda result: result.red)
        }
        header = replace(source, run=replace(run, scenarios=(), pins={}))
        return cls(header, summarize(run, evaluation), slim, roadmap.list_pinned_to_run(run))


@dataclass(frozen=True, slots=True)
class Outcome:
    """A line's result in one place, with the runs that determine it and the substitutes involved."""

    place: str
    line: EvaluatedLine
    sources: tuple[SourceRun, ...]
    stand_ins: tuple[StandIn, ...]

    @property
    def state(self) -> str:
        """A key of `STYLE_BY_STATE`. Plain "holds" means no known substitute, but a product that was not observed."""
        if self.line.red:
            return RED
        if self.line.state is not State.HOLDS:
            return self.line.state.value
        if self.stand_ins:
            return STAND_INS
        is_observed = self.line.provenance is not None and self.line.provenance.basis is EvidenceKind.NAMED
        return REAL if is_observed or not self.line.written.products else State.HOLDS.value

    @property
    def commits(self) -> tuple[str, ...]:
        """The commits of the contributing runs, newest first."""
        return tuple(dict.fromkeys(source.commit for source in self.sources))


@dataclass(frozen=True, slots=True)
class Row:
    """A table row: a line as the roadmap file defines it (`written`), and its outcome in each place."""

    written: RoadmapLine
    outcomes: tuple[Outcome, ...]

    @property
    def state(self) -> str:
        """Red if the line is red in any place, or else its best state in any place."""
        states = {outcome.state for outcome in self.outcomes}
        return next((state for state in (RED, *STYLE_BY_STATE) if state in states), State.NOT_COVERED.value)

    @property
    def holds(self) -> bool:
        """Whether the line is verified in at least one place and fails in none."""
        return STYLE_BY_STATE[self.state] == State.HOLDS.look

    @property
    def provenance(self) -> Provenance | None:
        """The strongest provenance of any place; for a line that holds or is red, of a place where it does or is."""
        lines = [outcome.line for outcome in self.outcomes if self.state != RED or outcome.line.red]
        lines = [line for line in lines if line.state is State.HOLDS or not self.holds]
        return min(
            (line.provenance for line in lines if line.provenance),
            key=lambda provenance: (list(EvidenceKind).index(provenance.basis), len(provenance.substitutes)),
            default=None,
        )


@dataclass(frozen=True, slots=True)
class CombinedRoadmap:
    """The newest roadmap, evaluated for every cluster and lab variant."""

    title: str
    rows: tuple[Row, ...]
    places: tuple[ClusterResults, ...]

    @property
    def sources(self) -> list[SourceRun]:
        """The runs that decide a line, newest first."""
        return _newest_first(
            source for row in self.rows for outcome in row.outcomes for source in outcome.sources
        )

    @property
    def sentence(self) -> str:
        """The count: "40 of 93 lines hold: 9 against the named product, …; 0 red, …"."""
        totals, holding = count_by_state(self.rows), sum(row.holds for row in self.rows)
        others = ", ".join(
            f"{totals[state]} {state}" for state, style in STYLE_BY_STATE.items() if style != State.HOLDS.look
        )
        return (
            f"{holding} of {text.pluralize(len(self.rows), 'line')} {'holds' if holding == 1 else 'hold'}: "
            f"{describe_counts(count_holding(self.rows))}; {others}."
        )


def merge_runs(sources: Iterable[SourceRun]) -> CombinedRoadmap | None:
    """Merge runs, given newest first; None if none has a roadmap."""
    by_place: dict[str, list[_EvaluatedSource]] = {}
    newest: Roadmap | None = None
    for source in sources:
        newest = newest or source.run.roadmap
        by_place.setdefault(source.place, []).append(_EvaluatedSource.of(source))
    if newest is None:
        return None
    ordered = tuple(place for name in sorted(by_place) for place in _split_place(name, by_place[name]))
    rows = (
        Row(line, tuple(outcome for place in ordered for outcome in _evaluate_in_place(line, place, newest)))
        for line in newest.lines
    )
    return CombinedRoadmap(newest.title, tuple(rows), ordered)


def _split_place(name: str, runs: list[_EvaluatedSource]) -> Iterator[ClusterResults]:
    """Yield the results of each cluster with this name. All labs of one variant count as one."""
    groups = clusters.group_by_cluster(run.summary for run in runs)
    if len(groups) == 1 or any(run.summary.provider == "lab" or run.summary.stand_ins for run in runs):
        yield _collect_results(name, runs)
        return
    for group in groups:
        label = next((identity[:8] for past in group for identity in past.identities), group[0].target)
        ids = {past.id for past in group}
        yield _collect_results(f"{name} ({label})", [run for run in runs if run.summary.id in ids])


def _collect_results(name: str, runs: list[_EvaluatedSource]) -> ClusterResults:
    table = build_table([run.summary for run in runs if run.summary.verdicts])
    by_summary = {id(run.summary): run for run in runs}
    origins = {scenario: by_summary[id(state.run)] for scenario, state in table.states.items()}
    newest = next((run.source.run.roadmap for run in runs if run.source.run.roadmap), None)
    return ClusterResults(
        name,
        newest,
        LineCauses(table, newest.lines if newest else ()),
        {scenario: run.results[scenario] for scenario, run in origins.items()},
        {scenario: run.source for scenario, run in origins.items()},
        {scenario for scenario, run in origins.items() if scenario in run.pinned},
    )


def count_by_state(rows: Iterable[Row]) -> dict[str, int]:
    """The number of lines in each state."""
    return dict.fromkeys(STYLE_BY_STATE, 0) | Counter(row.state for row in rows)


def count_holding(rows: Iterable[Row]) -> dict[str, int]:
    """Count the lines that hold, by what they were tested against."""
    return count_bases(row.provenance.basis for row in rows if row.holds and row.provenance)


def render(whole: CombinedRoadmap) -> str:
    """Return the HTML of ``roadmap.html``."""
    sections = [(title, list(rows)) for title, rows in groupby(whole.rows, lambda row: row.written.section)]
    return templating.load_template("whole_roadmap.html").render(
        whole=whole,
        sections=sections,
        counts=count_by_state,
        count_holding=count_holding,
        looks=STYLE_BY_STATE,
        style=templating.load_styles("shared", "style", "roadmap"),
    )


def build_json_document(whole: CombinedRoadmap) -> dict[str, Any]:
    """Return the content of the page as JSON values."""
    return {
        "title": whole.title,
        "counts": count_by_state(whole.rows),
        "tested_against": count_holding(whole.rows),
        "lines": [
            {
                "section": row.written.section,
                "text": row.written.text,
                "state": row.state,
                "tested_against": row.provenance.basis.value if row.provenance else None,
                "places": [_encode_outcome(outcome) for outcome in row.outcomes],
            }
            for row in whole.rows
        ],
    }


def _encode_outcome(outcome: Outcome) -> dict[str, Any]:
    return {
        "place": outcome.place,
        "state": outcome.state,
        "tested_against": outcome.line.provenance.basis.value if outcome.line.provenance else None,
        "commits": list(outcome.commits),
        "runs": [source.run.id for source in outcome.sources],
        "stand_ins": [substitute.name for substitute in outcome.stand_ins],
    }


def _evaluate_in_place(newest: RoadmapLine, place: ClusterResults, whole: Roadmap) -> Iterator[Outcome]:
    """Yield a line's outcome in one place, if the roadmap saved with that place's runs has the line or it is red."""
    if line := _choose_evaluation(newest, place):
        sources = _newest_first(place.sources[part.id] for part in line.parts if part.counts and part.result)
        written = replace(line.written, parts=newest.parts, products=newest.products)
        environment = Environment.from_runs([source.run for source in sources], whole.lines)
        traced = roadmap.add_provenance(replace(line, written=written), environment)
        substitutes = traced.provenance.substitutes if traced.provenance else ()
        yield Outcome(place.name, traced, tuple(sources), substitutes)


def _choose_evaluation(newest: RoadmapLine, place: ClusterResults) -> EvaluatedLine | None:
    """Evaluate a line in one place, or return None if that place has no result for the line.

    The place's runs may have saved an older roadmap that lists other scenarios for the line. That definition is
    used, unless only the `newest` definition is red: an outdated roadmap must not hide a failure.
    """
    conventions = place.roadmap is None or place.roadmap.conventions

    def evaluate(written: RoadmapLine) -> EvaluatedLine:
        return roadmap.evaluate_line(
            written, place.results, place.pinned, place.causes, conventions=conventions
        )

    local_lines = [
        evaluate(candidate)
        for candidate in (place.roadmap.lines if place.roadmap else ())
        if (candidate.section, candidate.text) == (newest.section, newest.text)
    ]
    for line in (*local_lines, evaluate(newest)):
        if line.red:
            return line
    if len(local_lines) == 1:
        return local_lines[0]
    # If two lines have the same text, do not show one line's result for the other.
    return next((line for line in local_lines if line.written == newest), None)


def _newest_first(sources: Iterable[SourceRun]) -> list[SourceRun]:
    by_run_id = {source.run.id: source for source in sources}
    return [by_run_id[name] for name in sorted(by_run_id, reverse=True)]
