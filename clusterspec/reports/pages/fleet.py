"""Renders ``fleet.html``, an overview of all clusters whose runs share a folder, failing clusters first."""

import os
from collections import Counter
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path

from clusterspec.core import text
from clusterspec.reports.evaluation.states import STALE_AFTER, StateTable, build_table
from clusterspec.reports.pages import charts, templating
from clusterspec.reports.record import chapters, history
from clusterspec.reports.record.model import Incident, Verdict
from clusterspec.reports.record.past import PastRun

PAGE = "fleet.html"
_MAX_CAUSES = 8
"""Maximum number of causes listed above the table."""


@dataclass(frozen=True, slots=True)
class Row:
    """A cluster and the newest result of each of its scenarios.

    Attributes:
        run: The cluster's newest run.
        strip: A bar chart of the cluster's state after recent runs.
        passed: The number of scenarios that passed.
        every: The number of scenarios that passed or are red.
        red: The titles of the failing categories.
        causes: The causes of the failures, starting with the one that explains the most.
        silent: Whether the last run is much older than the newest run of any cluster.
        page: The relative path of the run's report, or "" if there is none.

    """

    run: PastRun
    verdict: Verdict
    strip: charts.VerdictStrip
    passed: int
    every: int
    red: tuple[str, ...]
    causes: tuple[str, ...]
    silent: bool
    page: str

    @property
    def fine(self) -> bool:
        """Whether the cluster is green, and its last run is recent."""
        return self.verdict is Verdict.PASS and not self.silent


def render(out: Path, clusters: Sequence[Sequence[PastRun]], incidents: Mapping[str, Incident]) -> str:
    """Render the page from the runs of each cluster in ``out``. ``incidents`` has the known issues, keyed by slug."""
    newest = max(
        (moment for runs in clusters if (moment := text.parse_utc_time(runs[0].started))), default=None
    )

    def build_row(table: StateTable) -> Row:
        run, red = table.runs[0], table.red
        page = history.locate_run(out, run) / "index.html"
        moment = text.parse_utc_time(run.started)
        passed = [*table.verdicts.values()].count(Verdict.PASS)
        causes = Counter(state.run.causes[state.id] for state in red if state.id in state.run.causes)
        categories = {chapters.normalize_name(state.run.chapters[state.id]) for state in red}
        verdicts = [Verdict.FAIL if still_red else past.verdict for past, still_red in table.trace_red()]
        return Row(
            run=run,
            verdict=table.verdict,
            strip=charts.strip(verdicts[-charts.MAX_RUNS :]),
            passed=passed,
            every=passed + len(red),
            red=tuple(map(chapters.title, sorted(categories, key=chapters.get_sort_key))),
            causes=tuple(_describe_cause(cause, incidents) for cause, _ in causes.most_common()),
            silent=bool(newest and moment and newest - moment > STALE_AFTER),
            page=os.path.relpath(page, out) if page.is_file() else "",
        )

    rows = [build_row(build_table(runs)) for runs in clusters]
    rows.sort(key=lambda row: (row.verdict is Verdict.PASS, not row.silent, row.run.cluster, row.run.target))
    script = templating.load_scripts("ages")
    return templating.load_template(PAGE).render(
        script=script,
        script_hash=templating.compute_csp_hash(script),
        rows=rows,
        reds=sum(row.verdict is not Verdict.PASS for row in rows),
        silent=sum(row.silent for row in rows),
        causes=Counter(cause for row in rows for cause in row.causes).most_common(_MAX_CAUSES),
        newest=text.format_timestamp(newest) if newest else "",
        style=templating.read_static_file("shared.css"),
    )


def _describe_cause(cause: str, incidents: Mapping[str, Incident]) -> str:
    return (incidents[cause].cause if cause in incidents else "") or cause
