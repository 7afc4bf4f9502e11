"""Renders ``index.html``, the report of a finished run, as one self-contained page that works offline."""

from pathlib import Path

from clusterspec.core.redaction.redactor import Redactor
from clusterspec.reports.evaluation import roadmap, roots, trends
from clusterspec.reports.evaluation.digest import build_digest
from clusterspec.reports.evaluation.pins import count_pinned
from clusterspec.reports.evaluation.run_evaluation import RunEvaluation
from clusterspec.reports.exports import results
from clusterspec.reports.pages import (
    backups,
    charts,
    check_page,
    failure_rows,
    graphs,
    scenario_history,
    specification,
    templating,
    timeline,
    untested,
    view,
)
from clusterspec.reports.record.model import CHECK, HEALTH, Run
from clusterspec.reports.text import summary

PYTEST_PAGE = "pytest.html"


def render(run: Run, judged: RunEvaluation, folder: Path, redactor: Redactor) -> str:
    """Render the report page. Evidence is read from ``folder`` and redacted again.

    In the template's variables, ``chapters`` are scenario categories, ``strip`` is a bar chart of recent verdicts,
    ``pinned`` counts the expected scenarios, ``data`` is the backup table, and ``mood`` selects the page's colour.
    """
    if (
        (run.kind == CHECK and run.selection == HEALTH)
        or run.is_attempt
        or (run.conclusion and not run.scenarios)
    ):
        return check_page.render(run, judged)
    table, series = results.get_table(run, judged), scenario_history.RunSeries()
    scenarios_by_id = {result.scenario.id: result.scenario for result in judged.results}
    histories = scenario_history.build_histories(table, scenarios_by_id, series)
    strips = {
        key: category.strip
        for key, category in scenario_history.build_categories(table, series).items()
        if category.strip.runs > 1
    }
    root_causes = roots.group_by_root_cause(run, judged)
    follow_ups = failure_rows.build_follow_ups(run, root_causes, table)
    categories = view.build_category_views(judged, folder, redactor, strips, histories, follow_ups)
    roadmap_lines = roadmap.evaluate_lines(run, judged, table)
    failures = failure_rows.build_rows(root_causes, folder)
    still_red = table.group_red(without=follow_ups)
    recent_runs = [*table.runs[: charts.MAX_RUNS]][::-1]
    own_runs = table.runs[len(judged.later) :]
    digest = build_digest(run, judged)
    script = templating.load_scripts("place", "ages", "script")
    return templating.load_template("index.html").render(
        run=run,
        judged=judged,
        table=table,
        stale=table.list_stale(),
        counts=view.count_states(judged.results),
        roots=() if run.conclusion else root_causes,
        change=run.conclusion,
        failures=failures,
        follow_ups=follow_ups,
        still_red=still_red,
        still_red_headline=summary.describe_still_red(still_red),
        unfolded=failure_rows.count_unfolded(failures),
        failing_features=failure_rows.describe_failing_features(failures),
        has_cluster=run.provider != "none",
        down=summary.describe_outage(root_causes),
        digest=digest,
        untested=untested.list_untested(run, judged, table),
        roadmap_sections=roadmap.group_by_section(roadmap_lines),
        next_steps=roadmap.find_next_steps(run, roadmap_lines),
        roadmap_counts=roadmap.count_by_state(roadmap_lines),
        roadmap_bases=roadmap.count_holding(roadmap_lines),
        pinned=count_pinned(run),
        mood=_choose_mood(run, judged, is_red_elsewhere=bool(still_red)),
        chapters=categories,
        strip=charts.strip([past.verdict for past in recent_runs], series.add(recent_runs)),
        series=series,
        flapping=[name for name, history in histories.items() if history.tendency.kind == trends.FLAPPING],
        durations=charts.draw_duration_charts(run, own_runs)
        if own_runs[1:] and own_runs[0].id == run.id
        else [],
        builds=timeline.lay_out_builds(run.phases, is_lab=run.provider == "lab"),
        drawings=tuple(map(graphs.draw, run.graphs)),
        facts=view.format_facts(run),
        data=backups.build_rows(run),
        not_covered=view.list_not_covered(categories),
        scenario_of=scenarios_by_id,
        pytest_page=PYTEST_PAGE if (folder / PYTEST_PAGE).is_file() else "",
        specification_page="" if run.kind == CHECK or run.provider == "none" else specification.PAGE,
        style=templating.load_styles("shared", "style", "causes", "failures", "digest", "roadmap"),
        script=script,
        script_hash=templating.compute_csp_hash(script),
    )


def _choose_mood(run: Run, judged: RunEvaluation, *, is_red_elsewhere: bool) -> str:
    """The page is about the cluster, unless the run has a conclusion about a change."""
    if judged.red or (is_red_elsewhere and not run.conclusion):
        return "red"
    return "attention" if judged.planned_passing else "green"
