"""Renders ``index.html`` for a run in progress, with its finished, running and waiting scenarios.

The page is rewritten every few seconds, so it omits history and evidence and shows steps only for the first failures.
It uses the same anchors as the final page.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, replace
from datetime import datetime

from clusterspec import text
from clusterspec.reports import chapters, html, pages, roots, summary, timeline, view
from clusterspec.reports.judge import Result, judge
from clusterspec.reports.model import Run, Scenario, Verdict
from clusterspec.reports.past import Past
from clusterspec.reports.recorder import NOT_REACHED, UNFINISHED

SMOKE = "smoke"
RUNNING, WAITING, KNOWN = "running", "waiting", "known"
EVERY = 5.0
"""Minimum seconds between page updates, and between browser reloads."""
SILENCE = 60.0
"""If the page is this many seconds old, the run is considered stopped."""
_UNDECIDED = {UNFINISHED: RUNNING, NOT_REACHED: WAITING}
_STATES = (*(verdict.value for verdict in html.SHOWN_ORDER), KNOWN, RUNNING, WAITING)
_IN_DETAIL = 12
"""Maximum number of causes, and of failed scenarios with steps, on the page."""


@dataclass(frozen=True, slots=True)
class Bootstrap:
    """The build with which a run begins: its number of units, whether it has ended, and why it has failed."""

    units: int
    is_over: bool = False
    failure: str = ""


@dataclass(frozen=True, slots=True)
class Row:
    """A scenario. ``state`` is its verdict or one of the other ``_STATES``; ``result`` is None until it is decided."""

    scenario: Scenario
    state: str
    result: Result | None = None

    @property
    def red(self) -> bool:
        """Whether it makes the run red."""
        return self.result is not None and self.result.red


@dataclass(frozen=True, slots=True)
class Group:
    """The scenarios of a category, a profile or the whole run."""

    title: str
    rows: Sequence[Row]
    anchor: str = ""

    @property
    def counts(self) -> Mapping[str, int]:
        """The number of scenarios in each state that occurs."""
        found = Counter(row.state for row in self.rows)
        return {state: found[state] for state in _STATES if found[state]}

    @property
    def decided(self) -> int:
        """The number of scenarios that have a verdict."""
        return sum(row.result is not None for row in self.rows)

    @property
    def red(self) -> int:
        """The number of red scenarios."""
        return sum(row.red for row in self.rows)

    @property
    def state(self) -> str:
        """The group's state: red on the first failure, but pass only once all have finished and one has passed."""
        counts = self.counts
        red = {row.state for row in self.rows if row.red}
        if red:
            return min(red, key=_STATES.index)
        if self.decided < len(self.rows):
            return WAITING if counts.keys() == {WAITING} else RUNNING
        return next(iter(counts))


def is_decided(scenario: Scenario) -> bool:
    """Return whether a scenario has its final verdict rather than the placeholder for a killed run."""
    return scenario.reason not in _UNDECIDED


def render(run: Run, now: datetime, bootstrap: Bootstrap | None = None, last: Past | None = None) -> str:
    """The page, for the folder of the run. last: the newest run that has finished, to which it links."""
    judged = judge(replace(run, scenarios=tuple(filter(is_decided, run.scenarios))))
    results = {each.scenario.id: each for each in judged.results}
    rows = [_row(each, results.get(each.id)) for each in run.scenarios]
    found = roots.roots(run, judged)
    builds = timeline.builds(run.phases)
    failed = [row.result for row in rows if row.result and row.red and row.state != Verdict.NOT_RUN.value]
    whole, problems = Group("", rows), set(map(text.sentence, run.problems))
    return pages.template("unfinished.html").render(
        **_frame(run, now),
        whole=whole,
        red=bool(whole.red or run.problems or (bootstrap and bootstrap.failure)),
        down=summary.down(found),
        problems=[each for each in roots.own_reasons(judged, found) if each in problems],
        bootstrap=bootstrap,
        first_build=builds[0] if bootstrap and builds else None,
        builds=builds,
        profiles=[*_profiles(rows)],
        chapters=_chapters(rows),
        running=[(row, _seconds(row.scenario.started, now)) for row in rows if row.state == RUNNING],
        roots=found[:_IN_DETAIL],
        causes_in_all=len(found),
        in_detail={each.scenario.id: view.without_evidence(each) for each in failed[:_IN_DETAIL]},
        last=last,
        withheld="",
    )


def withheld(run: Run, now: datetime, why: str) -> str:
    """Render a page that shows only why the run's content is withheld."""
    return pages.template("unfinished.html").render(**_frame(run, now), red=False, withheld=why)


def _frame(run: Run, now: datetime) -> dict[str, object]:
    script = pages.script("place", "unfinished")
    return {
        "run": run,
        "written": text.timestamp(now),
        "seconds": _seconds(run.started, now),
        "every": EVERY,
        "silence": SILENCE,
        "style": pages.style("shared", "style", "causes", "unfinished"),
        "script": script,
        "script_hash": pages.hash_of(script),
    }


def _row(scenario: Scenario, result: Result | None) -> Row:
    if result is None:
        return Row(scenario, _UNDECIDED[scenario.reason])
    return Row(scenario, KNOWN if result.known else result.verdict.value, result)


def _profiles(rows: Sequence[Row]) -> Iterable[Group]:
    for tag, title in ((SMOKE, "Smoke"), ("bootstrap", "Bootstrap scenarios")):
        if own := [row for row in rows if tag in row.scenario.tags]:
            yield Group(title, own)


def _chapters(rows: Sequence[Row]) -> list[Group]:
    found: dict[str, list[Row]] = {}
    for row in rows:
        found.setdefault(chapters.key(row.scenario.chapter), []).append(row)
    return [
        Group(chapters.title(key), found[key], view.anchor_of_chapter(key))
        for key in sorted(found, key=chapters.place)
    ]


def _seconds(since: str, now: datetime) -> float:
    begin = text.moment(since)
    return max((now - begin).total_seconds(), 0.0) if begin else 0.0
