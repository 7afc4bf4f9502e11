"""Small SVG charts of the run history: bar strips for verdicts and lines for durations.

One unit on the x axis is one run.
"""

import statistics
from collections.abc import Sequence
from dataclasses import dataclass
from itertools import groupby, islice
from typing import NamedTuple

from clusterspec.reports.evaluation import trends
from clusterspec.reports.exports import results
from clusterspec.reports.pages import timeline
from clusterspec.reports.record.model import RED, Run, Scenario, Verdict
from clusterspec.reports.record.past import PastRun

MAX_RUNS = 90
MIN_WIDTH = 30
"""Minimum chart width, in runs. A shorter history is right-aligned."""
HEIGHT = 10
"""Height of a strip. Failed runs fill it and passed runs are lower, so they differ without colour."""
_BAR_TOP_BY_VERDICT = {Verdict.PASS: 3.5, **dict.fromkeys(RED, 0.0)}
_NEUTRAL_BAR_TOP = 8.0
_MAX_CHARTS = 6  # per group


@dataclass(frozen=True, slots=True)
class VerdictStrip:
    """A row of coloured bars that shows one verdict per run, oldest first.

    Attributes:
        width: The width of the strip, in runs.
        bars: For each verdict, its CSS class and the SVG path data of its horizontal lines.
        reds: The number of runs whose verdict is fail, unknown or not-run.
        runs: The number of runs that have a verdict.
        series: The number of the list of runs that the bars stand for (`scenario_history.RunSeries`), if any.

    """

    width: int
    bars: tuple[tuple[str, str], ...]
    reds: int
    runs: int
    series: int | None = None


def strip(verdicts: Sequence[Verdict | None], series: int | None = None) -> VerdictStrip:
    """Draw verdicts as a strip. None leaves a gap, and consecutive equal verdicts share one line."""
    width = max(MIN_WIDTH, len(verdicts))
    paths: dict[Verdict, str] = {}
    x = width - len(verdicts)
    for verdict, group in groupby(verdicts):
        length = len(list(group))
        if verdict is not None:
            middle = (_BAR_TOP_BY_VERDICT.get(verdict, _NEUTRAL_BAR_TOP) + HEIGHT) / 2
            paths[verdict] = f"{paths.get(verdict, '')}M{x} {middle:g}h{length}"
        x += length
    return VerdictStrip(
        width,
        tuple((verdict.value, path) for verdict, path in paths.items()),
        sum(run_verdict in RED for run_verdict in verdicts),
        sum(run_verdict is not None for run_verdict in verdicts),
        series,
    )


@dataclass(frozen=True, slots=True)
class Chart:
    """A line chart of seconds per run, as SVG path data, ``width`` runs wide and ``LINE_CHART_HEIGHT`` units high.

    ``usually`` is the median. ``limit`` is the timeout, or 0. ``limit_at`` is its y coordinate, or None if there is
    no timeout or it is far above the line. ``slower`` is true if the latest run took much longer than usual.
    """

    title: str
    scenario: Scenario | None
    seconds: float
    usually: float
    limit: float
    limit_at: float | None
    path: str
    width: int
    slower: bool


LINE_CHART_HEIGHT = 30
_MAX_LIMIT_RATIO = 3.0
"""A limit above this multiple of the longest duration is not drawn, because it would flatten the line."""


def draw_line_chart(
    title: str, durations: Sequence[float | None], limit: float = 0.0, scenario: Scenario | None = None
) -> Chart:
    """Draw a line chart of durations in seconds, oldest first.

    None marks a run without a measurement. The latest run must have one.
    """
    measured = [duration for duration in durations if duration is not None]
    median, latest = statistics.median(measured), measured[-1]
    shows_limit = bool(limit) and limit <= max(measured) * _MAX_LIMIT_RATIO
    top = max(*measured, limit if shows_limit else 0.0, 0.001) * 1.05
    width = max(MIN_WIDTH, len(durations))
    path, has_previous_point = "", False
    for x, seconds in enumerate(durations, width - len(durations)):
        if seconds is not None:
            path += f"{'L' if has_previous_point else 'M'}{x + 0.5:g} {LINE_CHART_HEIGHT * (1 - seconds / top):.3g}"
        has_previous_point = seconds is not None
    return Chart(
        title=title,
        scenario=scenario,
        seconds=latest,
        usually=median,
        limit=limit,
        limit_at=LINE_CHART_HEIGHT * (1 - limit / top) if shows_limit else None,
        path=path,
        width=width,
        slower=trends.is_slower(median, latest),
    )


def draw_duration_charts(run: Run, runs: Sequence[PastRun]) -> list[tuple[str, list[Chart]]]:
    """Return titled groups of charts for the slowest parts of ``run``, which is the newest and first of ``runs``."""
    passed = [
        scenario
        for scenario in run.scenarios
        if scenario.verdict is Verdict.PASS and scenario.id in runs[0].verdicts
    ]
    slowest = sorted(passed, key=lambda scenario: -scenario.seconds)
    waits = [_Wait(scenario, *wait) for scenario in passed for wait in results.iter_wait_times(scenario)]
    timed = sorted((wait for wait in waits if wait.timeout), key=lambda wait: -wait.seconds / wait.timeout)
    sign_ins = sorted((wait for wait in waits if not wait.timeout), key=lambda wait: -wait.seconds)
    groups = {
        "Builds": _draw_builds(run, runs),
        "Slowest scenarios": [_draw_scenario(scenario, runs) for scenario in slowest[:_MAX_CHARTS]],
        "Waits nearest to their time limit": [_draw_wait(wait, runs) for wait in timed[:_MAX_CHARTS]],
        "Sign-ins": [_draw_wait(wait, runs) for wait in sign_ins[:_MAX_CHARTS]],
    }
    return [(title, charts) for title, charts in groups.items() if charts]


class _Wait(NamedTuple):
    scenario: Scenario
    label: str
    seconds: float
    timeout: float  # 0 if there is none


def _draw_builds(run: Run, runs: Sequence[PastRun]) -> list[Chart]:
    """Draw each build, and the slowest phases of the first build."""
    builds = timeline.lay_out_builds(run.phases)
    runs = [*islice((past for past in runs if builds and builds[0].name in past.measured), MAX_RUNS)][::-1]
    charts = [draw_line_chart(build.name.capitalize(), _list_measured(build.name, runs)) for build in builds]
    phases = [phase for phase in run.phases if phase.build == builds[0].name]
    return charts + [
        draw_line_chart(phase.unit, _list_measured(f"{phase.build}: {phase.unit}", runs))
        for phase in sorted(phases, key=lambda phase: -phase.seconds)[:_MAX_CHARTS]
    ]


def _draw_scenario(scenario: Scenario, runs: Sequence[PastRun]) -> Chart:
    durations = [run.durations[scenario.id] for run in _list_recent(scenario, runs)]
    return draw_line_chart(scenario.name, durations, scenario=scenario)


def _draw_wait(wait: _Wait, runs: Sequence[PastRun]) -> Chart:
    durations = _list_measured(f"{wait.scenario.id}: {wait.label}", _list_recent(wait.scenario, runs))
    return draw_line_chart(wait.label, durations, wait.timeout, wait.scenario)


def _list_recent(scenario: Scenario, runs: Sequence[PastRun]) -> list[PastRun]:
    """Return the latest runs that contained a scenario, oldest first."""
    return [*islice((run for run in runs if scenario.id in run.verdicts), MAX_RUNS)][::-1]


def _list_measured(name: str, runs: Sequence[PastRun]) -> list[float | None]:
    return [run.measured.get(name) for run in runs]
