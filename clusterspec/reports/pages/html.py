"""Renders ``index.html``, the report of a finished run, as one self-contained page that works offline."""

from dataclasses import replace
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
    specification,
    templating,
    timeline,
    view,
)
from clusterspec.reports.record.model import CHECK, HEALTH, Run, Verdict
from clusterspec.reports.record.past import parse_summary
from clusterspec.reports.text import summary

PYTEST_PAGE = "pytest.html"
SHOWN_ORDER = (
    Verdict.PASS,
    Verdict.FAIL,
    Verdict.UNKNOWN,
    Verdict.NOT_RUN,
    Verdict.PLANNED,
    Verdict.UNSUPPORTED,
)


def render(run: Run, judged: RunEvaluation, folder: Path, redactor: Redactor) -> str:
    """Render the report page. Evidence is read from ``folder`` and redacted again.

    In the template's variables, ``chapters`` are scenario categories, ``stories`` are the scenarios' histories,
    ``strip`` is a bar chart of recent verdicts, ``pinned`` counts the expected scenarios, ``data`` is the backup
    table, and ``mood`` selects the page's colour.
    """
    if (
        (run.kind == CHECK and run.selection == HEALTH)
        or run.is_attempt
        or (run.conclusion and not run.scenarios)
    ):
        return check_page.render(run, judged)
    runs = (*judged.changes.runs, parse_summary(results.build_document(run, judged)))
    histories = charts.build_scenario_histories(runs)
    categories = view.build_category_views(
        judged, folder, redactor, charts.draw_category_strips(runs) if runs[1:] else {}, histories
    )
    root_causes = roots.group_by_root_cause(run, judged)
    scenarios_by_id = {result.scenario.id: result.scenario for result in judged.results}
    roadmap_lines = roadmap.evaluate_lines(run, judged)
    failures = failure_rows.build_rows(root_causes, folder)
    if run.conclusion:  # its problems replace the causes to which the rows would link
        failures = [replace(row, root_number=0) for row in failures]
    digest = build_digest(run, judged)
    script = templating.load_scripts("place", "script")
    return templating.load_template("index.html").render(
        run=run,
        judged=judged,
        roots=() if run.conclusion else root_causes,
        change=run.conclusion,
        failures=failures,
        unfolded=failure_rows.count_unfolded(failures),
        failing_features=failure_rows.describe_failing_features(failures),
        has_cluster=run.provider != "none",
        down=summary.describe_outage(root_causes),
        digest=digest,
        run_reasons=digest.flaws,
        roadmap_sections=roadmap.group_by_section(roadmap_lines),
        roadmap_counts=roadmap.count_by_state(roadmap_lines),
        roadmap_bases=roadmap.count_holding(roadmap_lines),
        pinned=count_pinned(run),
        mood="red" if judged.red else "attention" if judged.planned_passing else "green",
        chapters=categories,
        empty=view.list_empty_categories(categories),
        runs=runs[-charts.MAX_RUNS :],
        strip=charts.strip([past_run.verdict for past_run in runs[-charts.MAX_RUNS :]]),
        stories=histories,
        flapping=[name for name, history in histories.items() if history.tendency.kind == trends.FLAPPING],
        durations=charts.draw_duration_charts(run, runs[-charts.MAX_RUNS :]) if runs[1:] else [],
        builds=timeline.lay_out_builds(run.phases),
        drawings=tuple(map(graphs.draw, run.graphs)),
        facts=view.format_facts(run),
        data=backups.build_rows(run),
        not_covered=view.list_not_covered(categories),
        scenario_of=scenarios_by_id,
        pytest_page=PYTEST_PAGE if (folder / PYTEST_PAGE).is_file() else "",
        specification_page="" if run.kind == CHECK or run.provider == "none" else specification.PAGE,
        verdicts=SHOWN_ORDER,
        style=templating.load_styles("shared", "style", "causes", "failures", "digest", "roadmap"),
        script=script,
        script_hash=templating.compute_csp_hash(script),
    )
