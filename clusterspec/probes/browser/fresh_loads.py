"""Notes what a page shows, and loads it again in another tab to learn what the server has."""

import time
from collections.abc import Sequence
from contextlib import suppress
from typing import Any
from urllib.parse import unquote_plus, urlsplit

lazy from playwright.sync_api import Page, Request, Route

from clusterspec.probes import deadlines
from clusterspec.probes.browser import rows
from clusterspec.probes.browser.data_record import SAFE_METHODS, DataRecord, FreshLoad, Sighting
from clusterspec.probes.browser.errors import BrowserError
from clusterspec.probes.browser.page_text import ELEMENT_EDGE, has_words, read_page_texts
lazy from clusterspec.probes.browser.screens import Window

_QUIET_SECONDS, _MAX_SECONDS, _POLL_MILLISECONDS = 1.5, 15.0, 100
_COPY_STORAGE_SCRIPT = """() => `if (location.origin === ${JSON.stringify(location.origin)})
    for (const entry of ${JSON.stringify(Object.entries(sessionStorage))}) sessionStorage.setItem(...entry)`"""


def find_safe_url(window: Window) -> str:
    """Return a URL that shows the current page, or else its form, without repeating a write; "" if there is none."""
    url = window.page.url if window.loaded_at else window.last_fetched_url
    parts = urlsplit(url)
    # A form may also write with GET, and so may a link.
    is_submitted = (
        url == window.last_fetched_url
        and not window.was_redirected
        and any(
            has_words(unquote_plus(parts.query), typed.text) and typed.time <= window.loaded_at
            for typed in window.activity.record.typed
        )
    )
    is_unsafe = is_submitted or rows.DELETION.search(f"{parts.path} {parts.query}")
    return url if parts.scheme in {"http", "https"} and not is_unsafe else ""


def note_sighting(window: Window, text: str, *, is_expected: bool = False) -> Sighting:
    """Record where the current page shows a text."""
    loaded_at = 0.0 if window.is_cached else window.loaded_at
    place, neighbours = rows.locate_text(window.page, text)
    if is_expected and place == "nowhere":  # the step has just found it, in a spelling of its own
        place = "content"
    record = window.activity.record
    record.sightings.append(
        sighting := Sighting(
            text, place, time.time(), loaded_at, is_expected, neighbours, find_safe_url(window)
        )
    )
    return sighting


def load_again(window: Window, url: str, texts: Sequence[str]) -> None:
    """Load a URL in another tab, past the cache and any service worker, and record whether it shows the texts."""
    record, started_at, page_text = window.activity.record, time.time(), ""
    with suppress(BrowserError), window.activity.open_side_tab() as tab:
        with suppress(BrowserError):  # an error page has no storage
            tab.add_init_script(window.page.evaluate(_COPY_STORAGE_SCRIPT))
        session: Any = tab.context.new_cdp_session(tab)
        session.send("Network.enable")
        session.send("Network.setBypassServiceWorker", {"bypass": True})
        # A route also turns the cache off.
        tab.route("**", lambda route: _forward_reads(record, route))
        page_text = _read_settled_page(tab, url, texts)
        for text in texts:
            place = rows.locate_text(tab, text)[0]
            record.sightings.append(Sighting(text, place, time.time(), started_at, url=url))
    record.loads.append(FreshLoad(url, page_text, time.time()))


def _forward_reads(record: DataRecord, route: Route) -> None:
    """Block what could repeat a write, such as a queue in the page's storage. Pages also read with POST."""
    request = route.request
    is_blocked = request.method not in SAFE_METHODS
    if request.method == "POST":
        trial = DataRecord(typed=record.typed).add_write(
            request.method, request.url, request.post_data_buffer, action=0, is_own=True
        )
        same = [write for write in record.writes if write.endpoint == trial.endpoint]
        is_routine = any(not write.action and write.content == trial.content for write in same)
        is_blocked = bool(trial.texts) or (any(write.action for write in same) and not is_routine)
    with suppress(BrowserError):
        route.abort() if is_blocked else route.continue_()


def _read_settled_page(tab: Page, url: str, texts: Sequence[str]) -> str:
    """Open a URL, and return its text once that has all `texts`, or the page has stopped loading."""
    pending: set[Request] = set()
    tab.on("request", lambda request: pending.add(request))  # noqa: PLW0108 - Playwright needs a Python function
    for event in ("requestfinished", "requestfailed"):
        tab.on(event, lambda request: pending.discard(request))  # noqa: PLW0108 - as above
    tab.goto(url, wait_until="domcontentloaded")
    started_at = changed_at = time.monotonic()
    page_text = ""
    while (now := time.monotonic()) < min(
        changed_at + deadlines.scale_timeout(_QUIET_SECONDS),
        started_at + deadlines.scale_timeout(_MAX_SECONDS),
    ):
        with suppress(BrowserError):  # the page is navigating
            previous, page_text = page_text, "\n".join(read_page_texts(tab))
            if texts and all(has_words(page_text, text) for text in texts):
                break
            if page_text != previous or any(request.resource_type != "eventsource" for request in pending):
                changed_at = now
        tab.wait_for_timeout(_POLL_MILLISECONDS)
    return page_text.replace(ELEMENT_EDGE * 2, ELEMENT_EDGE)
