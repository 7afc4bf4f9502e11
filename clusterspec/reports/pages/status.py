"""``status.html`` and ``badge.svg``: whether the platform works, for readers without access to the reports.

Both show the newest result of every scenario, and contain no evidence, scenario names or addresses. They are not green
while the newest run has no result.
"""

import re
from dataclasses import dataclass
from pathlib import Path

from clusterspec.core import text
from clusterspec.core.redaction.redactor import Redactor
from clusterspec.reports.evaluation.run_evaluation import RunEvaluation
from clusterspec.reports.evaluation.states import StateTable
from clusterspec.reports.exports import results
from clusterspec.reports.pages import scenario_history, templating
from clusterspec.reports.record.model import Run, Verdict

PAGE, BADGE = "status.html", "badge.svg"
_PLAIN_NAME = re.compile(r"[\w -]+")
_LETTER_WIDTH = 6.2
"""Mean width of a letter of the badge, in pixels."""
_COLOURS = {"pass": "#1b6e46", "fail": "#b3261e", "unknown": "#855600", "unsupported": "#59626d"}


@dataclass(frozen=True, slots=True)
class _Summary:
    """The state in a few words. ``look`` is the verdict whose colour it has."""

    look: str
    headline: str
    label: str


def render(run: Run, judged: RunEvaluation, _folder: Path, _redactor: Redactor) -> str:
    """Render the status page for a run and its evaluation (``judged``)."""
    table = _get_table(run, judged)
    categories = [*scenario_history.build_categories(table, scenario_history.RunSeries()).values()]
    summary, script = _summarize(run, judged, table), templating.load_scripts("ages")
    headline = summary.headline
    if broken := sum(category.verdict.red for category in categories):
        parts = text.pluralize(len(categories), "part")
        headline = f"{broken} of {parts} {'has' if broken == 1 else 'have'} a problem"
    return templating.load_template(PAGE).render(
        cluster=_get_public_name(run),
        look=summary.look,
        headline=headline,
        categories=categories,
        table=table,
        style=templating.read_static_file("shared.css"),
        script=script,
        script_hash=templating.compute_csp_hash(script),
    )


def render_badge(run: Run, judged: RunEvaluation, _folder: Path, _redactor: Redactor) -> str:
    """The badge: the name of the cluster, how many scenarios pass, and the day of the last run."""
    table = _get_table(run, judged)
    name, summary = _get_public_name(run), _summarize(run, judged, table)
    # An image cannot read the clock, so only its date shows that the runs have stopped.
    day = text.format_display_time(table.runs[0].started)[:10] if table.runs else ""
    left, right, date = (
        round(len(words) * _LETTER_WIDTH) + 12 if words else 0 for words in (name, summary.label, day)
    )
    return templating.load_template(BADGE).render(
        name=name,
        said=summary.label,
        day=day,
        colour=_COLOURS[summary.look],
        left=left,
        right=right,
        date=date,
    )


def _get_table(run: Run, judged: RunEvaluation) -> StateTable:
    return judged.before if run.faults else results.get_table(run, judged)


def _summarize(run: Run, judged: RunEvaluation, table: StateTable) -> _Summary:
    stale = table.list_stale()
    passed = sum(state.verdict is Verdict.PASS and name not in stale for name, state in table.states.items())
    has_result = run.is_complete or bool(run.faults)
    has_failed = not run.faults and run.is_complete and judged.red and not judged.results
    if table.red or has_failed or (has_result and table.runs and table.verdict is not Verdict.PASS):
        return _Summary(
            "fail", "The last test did not succeed", f"{passed:,} of {passed + len(table.red):,} pass"
        )
    if not has_result or (run.conclusion and judged.red):
        return _Summary("unsupported", "The newest test has no result", "no result")
    if not table.runs:
        return _Summary("unsupported", "Not tested yet", "not tested yet")
    label = f"{text.pluralize(passed, 'scenario')} {'passes' if passed == 1 else 'pass'}"
    if known := sum(state.is_known_failure for state in table.states.values()):
        failures = text.pluralize(known, "known failure")
        return _Summary("unknown", f"No new problem, but {failures}", f"{label}, {failures}")
    return _Summary("pass", "Everything tested works", label)


def _get_public_name(run: Run) -> str:
    """Return the cluster's name, or a generic label if the name could reveal a hostname or IP address."""
    return run.cluster if _PLAIN_NAME.fullmatch(run.cluster) else "The cluster"
