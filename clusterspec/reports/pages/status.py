"""``status.html`` and ``badge.svg``: whether the platform works, for readers without access to the reports.

Neither contains evidence, scenario names or addresses. While the newest run has no result, they show the categories of
the previous run, but are not green.
"""

import re
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path

from clusterspec.core import text
from clusterspec.core.redaction.redactor import Redactor
from clusterspec.reports.evaluation.run_evaluation import RunEvaluation
from clusterspec.reports.exports import results
from clusterspec.reports.pages import charts, templating
from clusterspec.reports.record import chapters
from clusterspec.reports.record.model import RED, Run, Verdict
from clusterspec.reports.record.past import PastRun, parse_summary

PAGE, BADGE = "status.html", "badge.svg"
_PLAIN_NAME = re.compile(r"[\w -]+")
_LETTER_WIDTH = 6.2
"""Mean width of a letter of the badge, in pixels."""


@dataclass(frozen=True, slots=True)
class CategoryStatus:
    """A category of scenarios, with its worst verdict in the latest run and a bar chart of its history (`strip`)."""

    title: str
    verdict: Verdict
    strip: charts.VerdictStrip

    @property
    def share(self) -> float:
        """The percentage of runs in which the category passed, rounded down so that 100 means all."""
        return 1000 * (self.strip.runs - self.strip.reds) // self.strip.runs / 10


def render(run: Run, judged: RunEvaluation, _folder: Path, _redactor: Redactor) -> str:
    """Render the status page for a run and its evaluation (``judged``)."""
    runs = _list_finished_runs(run, judged)
    return templating.load_template(PAGE).render(
        cluster=_get_public_name(run),
        runs=runs,
        has_result=_has_result(run),
        chapters=_list_category_statuses(runs),
        style=templating.read_static_file("shared.css"),
    )


def render_badge(run: Run, judged: RunEvaluation, _folder: Path, _redactor: Redactor) -> str:
    """The badge: the name of the cluster, and how many scenarios pass."""
    runs = _list_finished_runs(run, judged)
    name, label, colour = _get_public_name(run), "not tested yet", "#59626d"
    if runs:
        label = _format_badge_label(runs[-1])
        colour = "#1b6e46" if runs[-1].green else "#b3261e"
    if not _has_result(run) and (not runs or runs[-1].green):
        label, colour = "no result", "#59626d"
    return templating.load_template(BADGE).render(
        name=name,
        said=label,
        colour=colour,
        left=round(len(name) * _LETTER_WIDTH) + 12,
        right=round(len(label) * _LETTER_WIDTH) + 12,
    )


def _has_result(run: Run) -> bool:
    return run.is_complete or bool(run.faults)


def _list_finished_runs(run: Run, judged: RunEvaluation) -> Sequence[PastRun]:
    """Return the finished runs, oldest first. Beside full runs, only a partial run that has just failed counts."""
    newest = parse_summary(results.build_document(run, judged))
    finished = [one for one in (*judged.changes.runs, newest) if one.finished and not one.faults]
    if any(not one.selection for one in finished):
        finished = [one for one in finished if not one.selection or (one is newest and not one.green)]
    return finished[-charts.MAX_RUNS :]


def _list_category_statuses(runs: Sequence[PastRun]) -> list[CategoryStatus]:
    """Return the categories that the latest run tested, in display order."""
    strips = charts.draw_category_strips(runs)
    latest = charts.find_worst_verdicts(runs[-1]) if runs else {}
    return [
        CategoryStatus(chapters.title(key), latest[key], strips[key])
        for key in sorted(latest, key=chapters.get_sort_key)
        if latest[key] is Verdict.PASS or latest[key] in RED
    ]


def _format_badge_label(run: PastRun) -> str:
    verdicts = list(run.verdicts.values())
    passed = verdicts.count(Verdict.PASS)
    total = passed + sum(verdict in RED for verdict in verdicts)
    if run.green:
        return f"{text.pluralize(passed, 'scenario')} {'passes' if passed == 1 else 'pass'}"
    return f"{passed:,} of {total:,} pass"


def _get_public_name(run: Run) -> str:
    """Return the cluster's name, or a generic label if the name could reveal a hostname or IP address."""
    return run.cluster if _PLAIN_NAME.fullmatch(run.cluster) else "The cluster"
