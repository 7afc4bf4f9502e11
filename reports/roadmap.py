"""Judges each line of the roadmap by its scenarios: pure functions.

A line holds only if every one of its scenarios was observed to pass in this run.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Mapping
from dataclasses import dataclass
from enum import Enum
from itertools import groupby
from typing import Any

from clusterspec.reports.judge import Judged, Result
from clusterspec.reports.model import RoadmapLine, Run, Verdict


class State(Enum):
    """What a run says about a line. Of the states of its scenarios, a line has the one that comes first here."""

    FAILS = "fails"
    PLANNED = "planned"
    NOT_COVERED = "not covered"
    HOLDS = "holds"

    @property
    def look(self) -> str:
        """The verdict whose icon and colour it has."""
        return _LOOKS[self].value


_LOOKS = {
    State.FAILS: Verdict.FAIL,
    State.PLANNED: Verdict.PLANNED,
    State.NOT_COVERED: Verdict.UNSUPPORTED,
    State.HOLDS: Verdict.PASS,
}
SHOWN = (State.HOLDS, State.FAILS, State.PLANNED, State.NOT_COVERED)
LEFT_OUT = "not in this run"


@dataclass(frozen=True, slots=True)
class Part:
    """One scenario of a line. ``result`` is None if the run does not have it; ``word`` is its verdict."""

    id: str
    state: State
    word: str
    result: Result | None = None


@dataclass(frozen=True, slots=True)
class Line:
    """A judged line; its parts are in the order of their states."""

    written: RoadmapLine
    state: State
    parts: tuple[Part, ...]

    @property
    def summary(self) -> str:
        """Its scenarios by verdict: "1 fail, 4 pass"."""
        counts = Counter(each.word for each in self.parts)
        return ", ".join(f"{number} {word}" for word, number in counts.items()) or "no scenario"


@dataclass(frozen=True, slots=True)
class Section:
    """The lines under one title."""

    title: str
    lines: tuple[Line, ...]

    @property
    def counts(self) -> Mapping[State, int]:
        """The number of its lines in each state."""
        return counts(self.lines)


def lines(run: Run, judged: Judged) -> tuple[Line, ...]:
    """The judged lines of the run's roadmap; none if it has no roadmap."""
    found = {each.scenario.id: each for each in judged.results}
    return tuple(_line(each, found) for each in (run.roadmap.lines if run.roadmap else ()))


def sections(judged: Iterable[Line]) -> tuple[Section, ...]:
    """The lines by their sections, in the order of the file."""
    return tuple(
        Section(title, tuple(group)) for title, group in groupby(judged, lambda each: each.written.section)
    )


def counts(judged: Iterable[Line]) -> dict[State, int]:
    """The number of lines in each state."""
    return dict.fromkeys(SHOWN, 0) | Counter(each.state for each in judged)


def document(run: Run, judged: Judged) -> dict[str, Any] | None:
    """The roadmap in ``results.json``."""
    if run.roadmap is None:
        return None
    found = lines(run, judged)
    return {
        "title": run.roadmap.title,
        "counts": {state.value: number for state, number in counts(found).items()},
        "lines": [
            {
                "section": each.written.section,
                "text": each.written.text,
                "note": each.written.note,
                "state": each.state.value,
                "summary": each.summary,
                "scenarios": list(each.written.scenarios),
            }
            for each in found
        ],
    }


def _line(written: RoadmapLine, found: Mapping[str, Result]) -> Line:
    parts = [_part(name, found.get(name), planned=name in written.planned) for name in written.scenarios]
    parts.sort(key=lambda each: list(State).index(each.state))
    return Line(written, parts[0].state if parts else State.NOT_COVERED, tuple(parts))


def _part(name: str, result: Result | None, *, planned: bool) -> Part:
    if result is None:
        return Part(name, State.PLANNED if planned else State.NOT_COVERED, LEFT_OUT)
    if result.verdict is Verdict.PASS or result.planned_passes:
        return Part(name, State.HOLDS, Verdict.PASS.value, result)
    state = {Verdict.FAIL: State.FAILS, Verdict.PLANNED: State.PLANNED}.get(result.verdict, State.NOT_COVERED)
    return Part(name, state, result.verdict.value, result)
