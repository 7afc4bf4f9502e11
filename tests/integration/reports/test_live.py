"""Tests that start programs; the related unit tests are in tests/unit/reports/test_live.py."""

from collections.abc import Iterator
from datetime import timedelta
from pathlib import Path

import pytest
from playwright.sync_api import Browser, expect
from playwright.sync_api import Page as Window

from clusterspec.reports.pages import unfinished, view
from clusterspec.reports.record.model import Verdict
from tests.unit.reports.made import run, scenario
from tests.unit.reports.pictures import chromium
from tests.unit.reports.test_live import NOW, going, running, waiting
from tests.unit.reports.test_page import rendered


@pytest.fixture(scope="module")
def browser() -> Iterator[Browser]:
    with chromium() as opened:
        yield opened


def opened(browser: Browser, file: Path, source: str, *, age: float) -> Window:
    """The page under its own policy, so many seconds after ``NOW``; the clock moves only when it is told to."""
    file.write_text(source)
    window = browser.new_page(viewport={"width": 1000, "height": 600})
    window.clock.install(time=NOW + timedelta(seconds=age - 1000))
    window.clock.pause_at(NOW + timedelta(seconds=age))
    window.goto(file.as_uri())
    return window


def reloads(window: Window, after: float = unfinished.REFRESH_SECONDS + 2) -> None:
    with window.expect_event("load"):
        window.clock.fast_forward(int(after * 1000))


def test_stale_live_page_shows_the_run_as_stopped(browser: Browser, tmp_path: Path) -> None:
    made, file = going(scenario("a"), running("b")), tmp_path / "index.html"
    with opened(browser, file, unfinished.render(made, NOW), age=3) as window:
        heading = window.locator("h1")
        assert heading.inner_text() == "Unfinished: 1 of 2 scenarios decided."
        reloads(window, unfinished.STALE_AFTER_SECONDS)
        assert heading.inner_text() == "Stopped: 1 of 2 scenarios decided."
        assert window.title().startswith("Stopped: ")
        expect(window.get_by_text("The run did not finish, and has no verdict.")).to_be_visible()
        # It was only suspended, or the reader's clock is ahead.
        file.write_text(unfinished.render(made, NOW + timedelta(seconds=1)))
        reloads(window)
        assert heading.inner_text() == "Unfinished: 1 of 2 scenarios decided."
    with opened(browser, file, unfinished.render(made, NOW), age=86400) as window:
        assert window.title().startswith("Stopped: ")


def test_scroll_position_is_kept_across_reloads_and_in_the_final_report(
    browser: Browser, tmp_path: Path
) -> None:
    names, file = [f"s{number}" for number in range(160)], tmp_path / "index.html"
    with opened(browser, file, unfinished.render(going(*map(waiting, names)), NOW), age=0) as window:
        window.goto(f"{file.as_uri()}#specification")  # to which a reload would return
        window.get_by_role("heading", name="DNS").click()
        read = window.locator(f"#{view.anchor_of(scenario('s80'))}")
        read.evaluate("row => { row.scrollIntoView(); }")
        top = read.bounding_box()["y"]
        later = (scenario("s0", Verdict.FAIL), *map(scenario, names[1:]))
        for source, title in (
            (unfinished.render(going(*later), NOW), "Unfinished"),
            (rendered(run(*later)), "Red"),
        ):
            file.write_text(source)
            reloads(window)
            assert window.title().startswith(title)
            assert read.bounding_box()["y"] == pytest.approx(top, abs=2), title
