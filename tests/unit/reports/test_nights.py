"""The page with a history of 90 nights: health at a glance on the first screen, and small."""

from dataclasses import replace
from pathlib import Path

import pytest

from clusterspec.core.redaction.redactor import Redactor
from clusterspec.reports.evaluation.run_evaluation import evaluate_run
from clusterspec.reports.pages import html
from clusterspec.reports.pages.charts import draw_line_chart, strip
from clusterspec.reports.record.model import Run, Verdict
from clusterspec.reports.record.past import PastRun
from tests.unit.reports import nights
from tests.unit.reports.made import earlier, run, scenario
from tests.unit.reports.test_page import Page

PASS, FAIL, PLANNED = Verdict.PASS, Verdict.FAIL, Verdict.PLANNED


@pytest.fixture(scope="module")
def runs() -> list[Run]:
    return list(nights.nights())


@pytest.fixture(scope="module")
def history(runs: list[Run]) -> list[PastRun]:
    """Newest first, without tonight."""
    return [earlier(each) for each in reversed(runs[:-1])]


def rendered(made: Run, history: list[PastRun], folder: Path = Path("nowhere")) -> str:
    return html.render(made, evaluate_run(made, history), folder, Redactor())


@pytest.fixture(scope="module")
def page(runs: list[Run], history: list[PastRun]) -> str:
    return rendered(runs[-1], history)


def test_ninety_nights_of_three_hundred_scenarios_add_less_than_a_megabyte(
    runs: list[Run], history: list[PastRun], page: str
) -> None:
    assert len(runs[-1].scenarios) > 280
    assert len(page) - len(rendered(runs[-1], [])) < 200_000
    # The longest strip is that of a scenario that changes each night.
    flapping = [
        replace(each, verdicts=dict.fromkeys(each.verdicts, FAIL if number % 2 else PASS))
        for number, each in enumerate(history)
    ]
    assert len(rendered(runs[-1], flapping)) - len(rendered(runs[-1], [])) < 1_000_000


def test_the_sections_are_in_order_from_verdict_to_run_details(page: str) -> None:
    read = Page(page)
    order = ["verdict", "changes", "specification", "durations", "builds", "limits", "about"]
    assert [each for each in read.ids if each in order] == order
    assert "90 runs since 2025-09-12" in read.text
    assert [each for each in read.links if each[1:] not in read.ids] == []


def test_changes_since_the_last_green_run_are_on_the_page(page: str) -> None:
    changes = page[page.index('id="changes"') : page.index('id="specification"')]
    for said in (
        "the last green run, 2025-12-04",
        "kubernetes: v1.36.2 → v1.36.3",
        "dns.refresh: 20s → 10s",
        "Recovered",
        "No DNS record in the zone has a private address",
        "Flapping",
        "serial within the refresh interval",
    ):
        assert said in changes


def test_a_duration_that_became_slower_is_marked(page: str) -> None:
    (slower,) = page.split('<li class="slower">')[1:]
    assert slower[: slower.index("</li>")].count("images") == 1


def test_a_page_without_history_has_no_history_strip_or_duration_chart(runs: list[Run]) -> None:
    alone = Page(rendered(runs[-1], []))
    assert "durations" not in alone.ids
    assert alone.tags["path"] < 20


def test_a_history_strip_is_labelled_with_the_number_of_red_runs() -> None:
    once = [earlier(run(scenario("a", FAIL), id="20251209T210411Z-0001"))]
    assert "red in 1 of 2 runs" in Page(rendered(run(scenario("a")), once)).text


@pytest.mark.parametrize(
    ("verdicts", "bars"),
    [
        ([PASS] * 30, (("pass", "M0 6.75h30"),)),
        ([PASS, FAIL, PASS], (("pass", "M27 6.75h1M29 6.75h1"), ("fail", "M28 5h1"))),
        ([None, PLANNED], (("planned", "M29 9h1"),)),
    ],
)
def test_a_history_strip_has_a_bar_for_each_run_and_is_right_aligned(
    verdicts: list[Verdict | None], bars: tuple[tuple[str, str], ...]
) -> None:
    assert strip(verdicts).bars == bars


def test_a_chart_has_gaps_for_missing_values_and_shows_only_a_nearby_limit() -> None:
    drawn = draw_line_chart("a", [1.0, None, 2.0, 10.0], limit=20.0)
    assert drawn.path.count("M") == 2
    assert (drawn.slower, drawn.usually, drawn.width) == (True, 2.0, 30)
    assert drawn.limit_at is not None
    assert draw_line_chart("a", [1.0], limit=20.0).limit_at is None
