"""Renders ``fleet.html``, an overview of all clusters whose runs share a folder, failing clusters first."""

from collections import Counter
from collections.abc import Mapping
from dataclasses import dataclass
from datetime import timedelta
from pathlib import Path

from clusterspec.core import text
from clusterspec.reports.pages import charts, templating
from clusterspec.reports.record import chapters
from clusterspec.reports.record.history import History
from clusterspec.reports.record.model import RED, Incident, Verdict
from clusterspec.reports.record.past import PastRun

PAGE = "fleet.html"
_SILENT_AFTER = timedelta(hours=26)
"""A cluster is marked as silent if its last run is this much older than the newest run of any cluster."""
_MAX_CAUSES = 8
"""Maximum number of causes listed above the table."""


@dataclass(frozen=True, slots=True)
class Row:
    """A cluster and its last finished run.

    Attributes:
        strip: A bar chart of the verdicts of recent runs.
        passed: The number of scenarios that passed.
        every: The number of scenarios that passed, failed, are unknown or were not run.
        red: The titles of the failing categories.
        cause: The cause that explains the most failures.
        silent: Whether the cluster has not reported a run recently.
        page: The relative path of the run's report, or "" if there is none.

    """

    run: PastRun
    strip: charts.VerdictStrip
    passed: int
    every: int
    red: tuple[str, ...]
    cause: str
    silent: bool
    page: str

    @property
    def fine(self) -> bool:
        """Whether the cluster's last run passed and is recent."""
        return self.run.green and not self.silent


def render(out: Path, index: History, incidents: Mapping[str, Incident]) -> str:
    """Render the page for the runs saved in ``out``. ``incidents`` has the known issues, keyed by slug."""
    runs = index.latest(finished=True)
    verdicts = index.verdicts()
    newest = max((moment for past in runs if (moment := text.parse_utc_time(past.started))), default=None)

    def build_row(run: PastRun) -> Row:
        page = f"runs/{run.id}/index.html"
        moment = text.parse_utc_time(run.started)
        counts = Counter(run.verdicts.values())
        worst = charts.find_worst_verdicts(run)
        ((cause, _),) = Counter(run.causes.values()).most_common(1) or [("", 0)]
        return Row(
            run=run,
            strip=charts.strip(verdicts[run.cluster, run.target][-charts.MAX_RUNS :]),
            passed=counts[Verdict.PASS],
            every=counts[Verdict.PASS] + sum(counts[verdict] for verdict in RED),
            red=tuple(
                chapters.title(category)
                for category in sorted(worst, key=chapters.get_sort_key)
                if worst[category] in RED
            ),
            cause=_describe_cause(cause, incidents),
            silent=bool(newest and moment and newest - moment > _SILENT_AFTER),
            page=page if (out / page).is_file() else "",
        )

    rows = [build_row(run) for run in runs]
    rows.sort(key=lambda row: (row.run.green, not row.silent, row.run.cluster, row.run.target))
    causes = Counter(
        _describe_cause(cause, incidents) for past in runs for cause in set(past.causes.values())
    )
    return templating.load_template(PAGE).render(
        rows=rows,
        reds=sum(not row.run.green for row in rows),
        silent=sum(row.silent for row in rows),
        causes=causes.most_common(_MAX_CAUSES),
        newest=text.format_timestamp(newest) if newest else "",
        style=templating.read_static_file("shared.css"),
    )


def _describe_cause(cause: str, incidents: Mapping[str, Incident]) -> str:
    return (incidents[cause].cause if cause in incidents else "") or cause
