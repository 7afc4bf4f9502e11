"""``index.html``: one self-contained page that works offline."""

from __future__ import annotations

from pathlib import Path

from clusterspec.redaction.redactor import Redactor
from clusterspec.reports import (
    backups,
    charts,
    check_page,
    graphs,
    pages,
    results,
    roadmap,
    roots,
    specification,
    summary,
    timeline,
    trends,
    view,
)
from clusterspec.reports.digest import digest
from clusterspec.reports.judge import Judged
from clusterspec.reports.model import CHECK, HEALTH, Run, Verdict
from clusterspec.reports.past import past
from clusterspec.reports.pins import pinned

PYTEST_PAGE = "pytest.html"
SHOWN_ORDER = (
    Verdict.PASS,
    Verdict.FAIL,
    Verdict.UNKNOWN,
    Verdict.NOT_RUN,
    Verdict.PLANNED,
    Verdict.UNSUPPORTED,
)


def render(run: Run, judged: Judged, folder: Path, redactor: Redactor) -> str:
    """Render the report page. Evidence is read from ``folder`` and redacted again."""
    if run.kind == CHECK and run.selection == HEALTH:
        return check_page.render(run, judged)
    runs = (*judged.changes.runs, past(results.results(run, judged)))
    stories = charts.stories(runs)
    shown = view.chapters(judged, folder, redactor, charts.of_chapters(runs) if runs[1:] else {}, stories)
    found = roots.roots(run, judged)
    names = {each.scenario.id: each.scenario for each in judged.results}
    goals = roadmap.lines(run, judged)
    script = pages.script("place", "script")
    return pages.template("index.html").render(
        run=run,
        judged=judged,
        roots=found,
        down=summary.down(found),
        digest=digest(run, judged),
        run_reasons=roots.own_reasons(judged, found),
        roadmap_sections=roadmap.sections(goals),
        roadmap_counts=roadmap.counts(goals),
        roadmap_bases=roadmap.count_holding(goals),
        pinned=pinned(run),
        mood="red" if judged.red else "attention" if judged.planned_passing else "green",
        chapters=shown,
        empty=view.empty_chapters(shown),
        runs=runs[-charts.SHOWN :],
        strip=charts.strip([each.verdict for each in runs[-charts.SHOWN :]]),
        stories=stories,
        flapping=[name for name, each in stories.items() if each.tendency.kind == trends.FLAPPING],
        durations=charts.durations(run, runs[-charts.SHOWN :]) if runs[1:] else [],
        builds=timeline.builds(run.phases),
        drawings=tuple(map(graphs.draw, run.graphs)),
        facts=view.facts(run),
        data=backups.rows(run),
        not_covered=view.not_covered(shown),
        scenario_of=names,
        pytest_page=PYTEST_PAGE if (folder / PYTEST_PAGE).is_file() else "",
        specification_page="" if run.kind == CHECK else specification.PAGE,
        verdicts=SHOWN_ORDER,
        style=pages.style("shared", "style", "causes", "digest", "roadmap"),
        script=script,
        script_hash=pages.hash_of(script),
    )
