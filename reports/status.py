"""``status.html`` and ``badge.svg``: whether the platform works, for readers without access to the reports.

Neither contains evidence, scenario names or addresses. During a run, they show the previous run.
"""

from __future__ import annotations

import re
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path

from clusterspec import text
from clusterspec.redaction.redactor import Redactor
from clusterspec.reports import chapters, charts, pages, results
from clusterspec.reports.judge import Judged
from clusterspec.reports.model import RED, Run, Verdict
from clusterspec.reports.past import Past, past

PAGE, BADGE = "status.html", "badge.svg"
_NAME = re.compile(r"[\w -]+")
_LETTER = 6.2
"""Mean width of a letter of the badge, in pixels."""


@dataclass(frozen=True, slots=True)
class Chapter:
    """A category, its most severe verdict in the latest run, and its history."""

    title: str
    verdict: Verdict
    strip: charts.Strip

    @property
    def share(self) -> float:
        """The percentage of runs in which the category passed, rounded down so that 100 means all."""
        return 1000 * (self.strip.runs - self.strip.reds) // self.strip.runs / 10


def render(run: Run, judged: Judged, _folder: Path, _redactor: Redactor) -> str:
    """The status page."""
    runs = _complete(run, judged)
    return pages.template(PAGE).render(
        cluster=_name(run),
        runs=runs,
        chapters=_chapters(runs),
        style=pages.file("shared.css"),
    )


def badge(run: Run, judged: Judged, _folder: Path, _redactor: Redactor) -> str:
    """The badge: the name of the cluster, and how many scenarios pass."""
    runs = _complete(run, judged)
    name, said = _name(run), _said(runs[-1]) if runs else "not tested yet"
    return pages.template(BADGE).render(
        name=name,
        said=said,
        colour="#59626d" if not runs else "#1b6e46" if runs[-1].green else "#b3261e",
        left=round(len(name) * _LETTER) + 12,
        right=round(len(said) * _LETTER) + 12,
    )


def _complete(run: Run, judged: Judged) -> Sequence[Past]:
    """Return the finished runs, oldest first. Partial runs are used only if there is no full run."""
    every = (*judged.changes.runs, past(results.results(run, judged)))
    finished = [each for each in every if each.finished and not each.faults]
    return ([each for each in finished if not each.selection] or finished)[-charts.SHOWN :]


def _chapters(runs: Sequence[Past]) -> list[Chapter]:
    """Return the categories that the latest run tested, in display order."""
    strips = charts.of_chapters(runs)
    now = charts.worst(runs[-1]) if runs else {}
    return [
        Chapter(chapters.title(key), now[key], strips[key])
        for key in sorted(now, key=chapters.place)
        if now[key] is Verdict.PASS or now[key] in RED
    ]


def _said(run: Past) -> str:
    verdicts = list(run.verdicts.values())
    passed = verdicts.count(Verdict.PASS)
    every = passed + sum(each in RED for each in verdicts)
    if run.green:
        return f"{text.counted(passed, 'scenario')} {'passes' if passed == 1 else 'pass'}"
    return f"{passed:,} of {every:,} pass"


def _name(run: Run) -> str:
    """The name of the cluster, unless it may be an address."""
    return run.cluster if _NAME.fullmatch(run.cluster) else "The cluster"
