"""A clean-up removes the data of its own run, and no other."""

import time
from collections.abc import Iterator
from types import SimpleNamespace

import pytest
from playwright.sync_api import Page

from clusterspec.core.redaction.redactor import Redactor
from clusterspec.journeys.recorder.naming import Replica
from clusterspec.journeys.recorder.sentences import Writer
from clusterspec.probes.browser.interactions import wait_for_websockets
from clusterspec.probes.browser.session import Browser
from clusterspec.probes.vantage import LocalVantage


@pytest.fixture
def page(browser: Browser) -> Iterator[Page]:
    with browser.visitor(LocalVantage("here")) as visitor:
        yield visitor.page


def test_a_recorded_selector_includes_the_unique_text_of_its_element(page: Page) -> None:
    replica = Replica(page, Writer(Redactor(), ["unique1234"]))
    page.evaluate("""document.body.innerHTML = "<button class=file>unique1234.txt</button>" """)
    (control,) = replica.list_controls()
    replica._is_loaded = True
    assert replica.choose(control.mark)
    assert replica.find_selector("element").selector == "button.file:has-text('unique1234.txt')"


@pytest.mark.parametrize("has_sent", [False, True])
def test_a_cleanup_waits_only_for_a_page_that_sends_over_a_websocket(*, has_sent: bool) -> None:
    waits: list[int] = []
    window = SimpleNamespace(
        activity=SimpleNamespace(sent_at=time.time() * has_sent),
        page=SimpleNamespace(wait_for_timeout=lambda pause: (waits.append(pause), time.sleep(pause / 1000))),
        is_awaiting_content=False,
    )
    wait_for_websockets(window)
    assert bool(waits) == has_sent
