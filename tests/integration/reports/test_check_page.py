"""Tests that start programs; the related unit tests are in tests/unit/reports/test_check_page.py."""

import pytest

from tests.unit.reports.pictures import chromium, shown
from tests.unit.reports.test_check_page import MARKUP, page

__all__ = ["page"]


@pytest.fixture(scope="module")
def browser():
    with chromium() as opened:
        yield opened


@pytest.mark.parametrize("width", [1300, 360])
def test_check_page_counts_problems_and_highlights_the_broken_hop(browser, page, width):
    with shown(browser, page, width) as window:
        assert window.title() == "home: 1 problem"
        words = window.inner_text("main")
        assert MARKUP in words
        assert [each for each in ("left out", "narrowed", "report pin") if each in words] == []
        assert window.locator("#problems .outage").bounding_box()["y"] < 500
        website = window.locator(".application", has_text="photos.example.org").first
        assert website.locator(".hop .name").all_inner_texts() == ["photos.example.org", *["photos/web"] * 3]
        assert "Deployment" in website.locator(".hop.is-broken").inner_text()
        assert window.evaluate("document.documentElement.scrollWidth") <= width


def test_keyboard_navigation_moves_from_an_application_to_its_root_cause(browser, page):
    with shown(browser, page, 1300) as window:
        window.locator(".namespace > summary").first.focus()
        window.keyboard.press("Tab")
        window.keyboard.press("Enter")
        assert "CrashLoopBackOff" in window.inner_text(".entry:target")
