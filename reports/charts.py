"""Small SVG charts of the run history: bar strips for verdicts and lines for durations.

One unit on the x axis is one run.
"""

from __future__ import annotations

import statistics
from collections.abc import Sequence
from dataclasses import dataclass
from itertools import chain, groupby

from clusterspec.reports import chapters, results, timeline, trends
from clusterspec.reports.model import RED, Run, Scenario, Verdict
from clusterspec.reports.past import Past

SHOWN = 90
"""Maximum number of runs in a chart."""
NARROWEST = 30
"""Minimum chart width, in runs. A shorter history is right-aligned."""
HEIGHT = 10
"""Height of a strip. Failed runs fill it and passed runs are lower, so they differ without colour."""
_TOPS = {Verdict.PASS: 3.5, **dict.fromkeys(RED, 0.0)}
_LOW = 8.0
_MOST = 6
"""Charts in one group."""
_SEVERITY = (
    Verdict.FAIL,
    Verdict.UNKNOWN,
    Verdict.NOT_RUN,
    Verdict.PASS,
    Verdict.PLANNED,
    Verdict.UNSUPPORTED,
)


@dataclass(frozen=True, slots=True)
class Strip:
    """Verdicts, oldest first. ``bars`` are CSS classes with the ``d`` of an SVG path of horizontal lines."""

    width: int
    bars: tuple[tuple[str, str], ...]
    reds: int
    runs: int


def strip(verdicts: Sequence[Verdict | None]) -> Strip:
    """Draw verdicts as a strip. None leaves a gap, and consecutive equal verdicts share one line."""
    width = max(NARROWEST, len(verdicts))
    paths: dict[Verdict, str] = {}
    at = width - len(verdicts)
    for verdict, same in groupby(verdicts):
        length = len(list(same))
        if verdict is not None:
            middle = (_TOPS.get(verdict, _LOW) + HEIGHT) / 2
            paths[verdict] = f"{paths.get(verdict, '')}M{at} {middle:g}h{length}"
        at += length
    return Strip(
        width,
        tuple((verdict.value, path) for verdict, path in paths.items()),
        sum(each in RED for each in verdicts),
        sum(each is not None for each in verdicts),
    )


def of_chapters(runs: Sequence[Past]) -> dict[str, Strip]:
    """Return a strip for each category, showing its most severe verdict in each run, oldest first."""
    found = [worst(each) for each in runs[-SHOWN:]]
    return {each: strip([run.get(each) for run in found]) for each in dict.fromkeys(chain(*found))}


def worst(run: Past) -> dict[str, Verdict]:
    """Return the most severe verdict of each category in a run."""
    found: dict[str, Verdict] = {}
    for name, verdict in run.verdicts.items():
        chapter = chapters.key(run.chapters[name])
        found[chapter] = min(found.get(chapter, verdict), verdict, key=_SEVERITY.index)
    return found


@dataclass(frozen=True, slots=True)
class Story:
    """One scenario's history. ``reds`` is its current streak of failed runs, which began at ``since``."""

    strip: Strip
    tendency: trends.Tendency
    reds: int
    since: str


def stories(runs: Sequence[Past]) -> dict[str, Story]:
    """The history of each scenario of the last run, by id. ``runs`` are oldest first; nothing if there is only one."""
    *history, now = runs
    return {name: _story(name, now, history) for name in now.verdicts} if history else {}


def _story(name: str, now: Past, history: Sequence[Past]) -> Story:
    shown = (*history[1 - SHOWN :], now)
    reds = [now, *trends.streak(name, history[::-1])] if now.verdicts[name] in RED else []
    return Story(
        strip=strip([each.verdicts.get(name) for each in shown]),
        tendency=trends.tendency_of(name, shown),
        reds=len(reds),
        since=reds[-1].started if reds else "",
    )


@dataclass(frozen=True, slots=True)
class Chart:
    """A line chart of seconds per run, as SVG path data in an area of ``width`` runs by ``HIGH`` units.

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


HIGH = 30
_FAR = 3.0
"""A limit above this multiple of the longest duration is not drawn, because it would flatten the line."""


def chart(
    title: str, durations: Sequence[float | None], limit: float = 0.0, scenario: Scenario | None = None
) -> Chart:
    """The chart of durations in seconds, oldest first; None where a run has none, except in the last one."""
    known = [each for each in durations if each is not None]
    usually, now = statistics.median(known), known[-1]
    near = bool(limit) and limit <= max(known) * _FAR
    top = max(*known, limit if near else 0.0, 0.001) * 1.05
    width = max(NARROWEST, len(durations))
    path, drawn = "", False
    for at, seconds in enumerate(durations, width - len(durations)):
        if seconds is not None:
            path += f"{'L' if drawn else 'M'}{at + 0.5:g} {HIGH * (1 - seconds / top):.3g}"
        drawn = seconds is not None
    return Chart(
        title=title,
        scenario=scenario,
        seconds=now,
        usually=usually,
        limit=limit,
        limit_at=HIGH * (1 - limit / top) if near else None,
        path=path,
        width=width,
        slower=trends.is_slower(usually, now),
    )


def durations(run: Run, runs: Sequence[Past]) -> list[tuple[str, list[Chart]]]:
    """Return titled groups of charts for the slowest parts of ``run``, which is the last of ``runs``."""

    def measured(name: str, title: str, limit: float = 0.0, scenario: Scenario | None = None) -> Chart:
        return chart(title, [each.measured.get(name) for each in runs], limit, scenario)

    builds = timeline.builds(run.phases)
    first = sorted(
        (each for each in run.phases if builds and each.build == builds[0].name),
        key=lambda each: -each.seconds,
    )
    passed = [each for each in run.scenarios if each.verdict is Verdict.PASS]
    slowest = sorted(passed, key=lambda each: -each.seconds)[:_MOST]
    waits = [(each, *measure) for each in passed for measure in results.measures(each)]
    limited = sorted((each for each in waits if each[3]), key=lambda each: -each[2] / each[3])
    free = sorted((each for each in waits if not each[3]), key=lambda each: -each[2])
    groups = [
        (
            "Builds",
            [
                *(measured(each.name, each.name.capitalize()) for each in builds),
                *(measured(f"{each.build}: {each.unit}", each.unit) for each in first[:_MOST]),
            ],
        ),
        (
            "Slowest scenarios",
            [
                chart(each.name, [run.durations.get(each.id) for run in runs], scenario=each)
                for each in slowest
            ],
        ),
        (
            "Waits nearest to their time limit",
            [measured(f"{each.id}: {what}", what, within, each) for each, what, _, within in limited[:_MOST]],
        ),
        ("Sign-ins", [measured(f"{each.id}: {what}", what, 0.0, each) for each, what, _, _ in free[:_MOST]]),
    ]
    return [(title, charts) for title, charts in groups if charts]
