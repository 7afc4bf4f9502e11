"""Renders ``index.html`` for a run in progress, with its finished, running and waiting scenarios.

The page is rewritten every few seconds, so it omits history and evidence and shows steps only for the first failures.
It uses the same anchors as the final page.
"""

from collections import Counter
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, replace
from datetime import datetime

from clusterspec.core import text
from clusterspec.reports.evaluation import roots
from clusterspec.reports.evaluation.run_evaluation import ScenarioResult, evaluate_run
from clusterspec.reports.pages import templating, timeline, view
from clusterspec.reports.record import chapters
from clusterspec.reports.record.model import NOT_REACHED, UNFINISHED, Run, Scenario, Verdict
from clusterspec.reports.record.past import PastRun
from clusterspec.reports.text import summary

SMOKE = "smoke"
RUNNING, WAITING = "running", "waiting"
REFRESH_SECONDS = 5.0
"""Minimum seconds between page updates, and between browser reloads."""
STALE_AFTER_SECONDS = 60.0
"""If the page is this many seconds old, the run is considered stopped."""
_STATE_BY_PLACEHOLDER_REASON = {UNFINISHED: RUNNING, NOT_REACHED: WAITING}
_STATES = (*view.STATES, RUNNING, WAITING)
_MAX_DETAILED_ITEMS = 12
"""Maximum number of causes, and of failed scenarios with steps, on the page."""


@dataclass(frozen=True, slots=True)
class Bootstrap:
    """The state of the cluster build at the start of a run.

    `units` is the number of bootstrap units. `failure` is the error message if the build failed.
    """

    units: int
    is_over: bool = False
    failure: str = ""


@dataclass(frozen=True, slots=True)
class Row:
    """A scenario. ``state`` is its verdict or one of the other ``_STATES``; ``result`` is None until it is decided."""

    scenario: Scenario
    state: str
    result: ScenarioResult | None = None

    @property
    def red(self) -> bool:
        """Whether this scenario fails the run."""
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
        totals = Counter(row.state for row in self.rows)
        return {state: totals[state] for state in _STATES if totals[state]}

    @property
    def decided(self) -> int:
        """The number of scenarios that have a verdict."""
        return sum(row.result is not None for row in self.rows)

    @property
    def red(self) -> int:
        """The number of scenarios that fail the run."""
        return sum(row.red for row in self.rows)

    @property
    def state(self) -> str:
        """The group's state. One failure decides it at once, but it is "pass" only after all scenarios finish."""
        counts = self.counts
        red = {row.state for row in self.rows if row.red}
        if red:
            return min(red, key=_STATES.index)
        if self.decided < len(self.rows):
            return WAITING if set(counts) == {WAITING} else RUNNING
        return next(iter(counts))


def is_decided(scenario: Scenario) -> bool:
    """Return whether a scenario has its final verdict rather than the placeholder for a killed run."""
    return scenario.reason not in _STATE_BY_PLACEHOLDER_REASON


def render(run: Run, now: datetime, bootstrap: Bootstrap | None = None, last: PastRun | None = None) -> str:
    """Render the page that is saved in the run's folder. It links to ``last``, the newest finished run."""
    evaluation = evaluate_run(replace(run, scenarios=tuple(filter(is_decided, run.scenarios))))
    results = {result.scenario.id: result for result in evaluation.results}
    rows = [_row(scenario, results.get(scenario.id)) for scenario in run.scenarios]
    root_causes = roots.group_by_root_cause(run, evaluation)
    builds = timeline.lay_out_builds(run.phases, is_lab=run.provider == "lab")
    failed = [row.result for row in rows if row.result and row.red and row.state != Verdict.NOT_RUN.value]
    all_rows, problems = Group("", rows), set(map(text.ensure_full_stop, run.problems))
    return templating.load_template("unfinished.html").render(
        **_build_base_context(run, now),
        whole=all_rows,
        red=bool(all_rows.red or run.problems or (bootstrap and bootstrap.failure)),
        down=summary.describe_outage(root_causes),
        problems=[reason for reason in roots.list_run_reasons(evaluation, root_causes) if reason in problems],
        bootstrap=bootstrap,
        first_build=builds[0] if bootstrap and builds else None,
        builds=builds,
        profiles=[*_group_by_profile(rows)],
        chapters=_group_by_category(rows),
        running=[(row, _seconds_since(row.scenario.started, now)) for row in rows if row.state == RUNNING],
        roots=root_causes[:_MAX_DETAILED_ITEMS],
        causes_in_all=len(root_causes),
        in_detail={
            result.scenario.id: view.build_view_without_evidence(result)
            for result in failed[:_MAX_DETAILED_ITEMS]
        },
        last=last,
        withheld="",
    )


def render_withheld(run: Run, now: datetime, why: str) -> str:
    """Render a page that shows only why the run's content is withheld."""
    return templating.load_template("unfinished.html").render(
        **_build_base_context(run, now), red=False, withheld=why
    )


def _build_base_context(run: Run, now: datetime) -> dict[str, object]:
    script = templating.load_scripts("place", "unfinished")
    return {
        "run": run,
        "written": text.format_timestamp(now),
        "seconds": _seconds_since(run.started, now),
        "every": REFRESH_SECONDS,
        "silence": STALE_AFTER_SECONDS,
        "style": templating.load_styles("shared", "style", "causes", "unfinished"),
        "script": script,
        "script_hash": templating.compute_csp_hash(script),
    }


def _row(scenario: Scenario, result: ScenarioResult | None) -> Row:
    if result is None:
        return Row(scenario, _STATE_BY_PLACEHOLDER_REASON[scenario.reason])
    return Row(scenario, view.get_state(result), result)


def _group_by_profile(rows: Sequence[Row]) -> Iterable[Group]:
    for tag, title in ((SMOKE, "Smoke"), ("bootstrap", "Bootstrap scenarios")):
        if tagged := [row for row in rows if tag in row.scenario.tags]:
            yield Group(title, tagged)


def _group_by_category(rows: Sequence[Row]) -> list[Group]:
    by_category: dict[str, list[Row]] = {}
    for row in rows:
        by_category.setdefault(chapters.normalize_name(row.scenario.chapter), []).append(row)
    return [
        Group(chapters.title(key), by_category[key], view.get_category_anchor(key))
        for key in sorted(by_category, key=chapters.get_sort_key)
    ]


def _seconds_since(since: str, now: datetime) -> float:
    begin = text.parse_utc_time(since)
    return max((now - begin).total_seconds(), 0.0) if begin else 0.0
