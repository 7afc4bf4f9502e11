"""Tests that start programs; the related unit tests are in tests/unit/reports/test_nights.py."""

from dataclasses import replace
from pathlib import Path

from clusterspec.reports.record.past import PastRun
from clusterspec.runner.evidence.causes import reanalyze_causes
from tests.unit.reports import pictures, seven_faults
from tests.unit.reports.test_nights import history, rendered, runs

__all__ = ["history", "runs"]


def test_several_causes_are_visible_without_scrolling(history: list[PastRun], tmp_path: Path) -> None:
    red = replace(seven_faults.made(tmp_path), id="20251210T210411Z-0001")
    file = tmp_path / "index.html"
    file.write_text(rendered(reanalyze_causes(red, tmp_path), history, tmp_path))
    with pictures.chromium() as browser:
        with pictures.shown(browser, file, 1300) as window:
            ends = [
                window.locator(each).bounding_box() for each in ("#verdict", "#wrong > ol > li:nth-child(3)")
            ]
            assert all(box and box["y"] + box["height"] <= pictures.HEIGHT for box in ends), ends
            window.locator(".runs .strip").hover()
            assert window.locator("#tip").inner_text().startswith("2025-")
        with pictures.shown(browser, file, 400) as window:
            assert window.evaluate("document.documentElement.scrollWidth") == 400
