"""Records a user's actions in a visible browser until the window is closed."""

import json
import re
import time
from collections import deque
from collections.abc import Callable, Sequence
from contextlib import suppress
from dataclasses import replace
from functools import partial
from typing import Any

lazy from playwright.sync_api import BrowserContext, Frame, Page, Request, ViewportSize

from clusterspec.core.jsonobjects import JsonObject, parse_json_object
from clusterspec.journeys.recorder.naming import Replica, read_script, wrap_script
from clusterspec.journeys.recorder.sentences import Step, Writer
from clusterspec.journeys.recorder.transcript import Event, Transcript
from clusterspec.probes.browser.data_record import SAFE_METHODS
from clusterspec.probes.browser.errors import BrowserError

_POLL_MILLISECONDS = 50
_HELP_EVERY_POLLS = 10
_DEFAULTS = Event("")
_VIEWPORT: ViewportSize = {"width": 1200, "height": 620}
"""With the browser's own bars, the window fits a screen that is 768 pixels high."""
_MAX_EFFECT_SECONDS = 3.0


class Recording:
    """Applies the events of a browser context to a transcript.

    Callbacks only queue their work, because naming an element needs the browser, which is not reentrant.
    """

    def __init__(
        self, context: BrowserContext, replica: Replica, transcript: Transcript, writer: Writer, base_url: str
    ) -> None:
        self._context, self._replica, self._transcript = context, replica, transcript
        self._writer, self._base_url = writer, base_url
        self._queue: deque[Callable[[], None]] = deque()
        self.has_dialog, self._dialog_type = False, ""
        self.is_stopped = False
        self._acted_at = 0.0
        self._background_requests: set[int] = set()

    @property
    def backlog(self) -> int:
        """The number of events that are not processed yet."""
        return len(self._queue)

    def start(self, unique_words: Sequence[str]) -> None:
        """Begin to listen in every present and future page."""
        script = wrap_script(
            f"const OWN_WORDS = {json.dumps([*unique_words, '{unique}'])};\n{read_script('listen.js')}"
        )
        self._context.on("request", self._on_request)
        self._context.expose_binding("clusterspecRecord", self._on_event)
        self._context.add_init_script(script)
        # Without a listener, Playwright would cancel a dialog before the user can answer it.
        self._context.on("dialog", lambda _: None)
        self._context.on("page", lambda page: self._queue.append(partial(self._watch_page, page)))
        for page in self._context.pages:
            self._watch_page(page)
            for frame in filter(lambda frame: frame.url, page.frames):
                with suppress(BrowserError):  # A navigating frame gets the script with its next document.
                    frame.evaluate(script)

    def follow(self, on_change: Callable[[], None], get_help: Callable[[], str]) -> None:
        """Process events until the last window is closed, or `is_stopped` is set."""
        polls = 0
        while True:
            is_finished = self.is_stopped or not self._context.pages
            if self._queue:
                for _ in range(len(self._queue)):
                    self._queue.popleft()()
                on_change()
                polls = 0
                continue
            if is_finished:
                return
            if polls % _HELP_EVERY_POLLS == 0 and not self.has_dialog:
                self._show_help(get_help())
            polls += 1
            self._replica.wait(_POLL_MILLISECONDS)

    def _show_help(self, text: str) -> None:
        with suppress(BrowserError, IndexError):  # the page is navigating or closed
            # Unlike `evaluate`, this call gives up if a dialog has just blocked the page.
            self._context.pages[-1].wait_for_function(
                "text => window.clusterspecShowHelp?.(text) ?? true", arg=text, timeout=500
            )

    def _on_event(self, source: dict[str, Any], details: object, document: object) -> None:
        # The page's own scripts can call the binding too.
        with suppress(TypeError):
            event = _parse_event(parse_json_object(str(details).encode("utf-8", "replace")) or {})
            self._acted_at = time.monotonic()
            event = replace(event, url=source["page"].url)
            self._queue.append(partial(self._apply, event, str(document), source["frame"]))

    def _on_request(self, request: Request) -> None:
        if request.method in SAFE_METHODS or request.resource_type not in {"document", "xhr", "fetch"}:
            return
        content = f"{request.url} {(request.post_data_buffer or b'').decode('utf-8', 'replace')}"
        has_own_data, shape = self._writer.is_unique(content), hash(re.sub(r"\d+", "", content))
        # A page that polls with POST sends the same request without any action.
        if time.monotonic() - self._acted_at > _MAX_EFFECT_SECONDS and not has_own_data:
            self._background_requests.add(shape)
        elif shape not in self._background_requests:
            self._queue.append(partial(self._transcript.add_write, has_own_data=has_own_data))

    def _apply(self, event: Event, document: str, frame: Frame) -> None:
        try:
            self._replica.load(document, frame)
            self._transcript.add(event)
        except BrowserError:
            self._transcript.add_step(Step("", note="an action could not be recorded here"))
        if event.kind == "clean-up" and self._transcript.is_cleanup:
            # A clean-up must work on whatever page a failed journey has left, so it begins on a newly loaded one.
            with suppress(BrowserError):
                if "#" in event.url:
                    frame.page.goto("about:blank")
                frame.page.goto(event.url, wait_until="commit")

    def _watch_page(self, page: Page) -> None:
        """Listen for events that page scripts cannot see: address bar navigation, and the responses to dialogs."""
        is_requested_by_page = False

        def note_request(event: dict[str, Any]) -> None:
            nonlocal is_requested_by_page
            is_requested_by_page |= event["frameId"] == main_frame and event["disposition"] == "currentTab"

        def note_navigation(event: dict[str, Any]) -> None:
            nonlocal is_requested_by_page
            if event["frameId"] != main_frame:
                return
            if not is_requested_by_page and event["url"].startswith(("http://", "https://")):
                self._queue.append(partial(self._add_navigation, event["url"]))
            is_requested_by_page = False

        with suppress(BrowserError):  # the page is closed already
            session: Any = self._context.new_cdp_session(page)
            main_frame = session.send("Page.getFrameTree")["frameTree"]["frame"]["id"]
            session.on("Page.frameRequestedNavigation", note_request)
            session.on("Page.frameStartedNavigating", note_navigation)
            session.on("Page.javascriptDialogOpening", self._on_dialog_opened)
            session.on("Page.javascriptDialogClosed", self._on_dialog_closed)
            session.send("Page.enable")
            page.set_viewport_size(_VIEWPORT)

    def _add_navigation(self, url: str) -> None:
        self._transcript.add_step(self._writer.make_open_step(url, self._base_url))

    def _on_dialog_opened(self, event: dict[str, Any]) -> None:
        self.has_dialog, self._dialog_type = True, event["type"]

    def _on_dialog_closed(self, event: dict[str, Any]) -> None:
        self.has_dialog, self._acted_at = False, time.monotonic()
        if not event["result"] and self._dialog_type != "alert":
            self._queue.append(self._transcript.cancel_click)
        elif self._dialog_type == "confirm":
            self._queue.append(self._transcript.add_write)
        elif self._dialog_type == "prompt":
            note = "a JavaScript prompt was answered here; a step only accepts its default"
            self._queue.append(partial(self._transcript.add_step, Step("", note=note)))


def _parse_event(details: JsonObject) -> Event:
    """Return the event for a JSON object. Raises TypeError for unknown keys and wrong types."""
    event = Event(**{key: value for key, value in details.items() if value is not None})
    if any(type(getattr(event, key)) is not type(getattr(_DEFAULTS, key)) for key in Event.__slots__):
        raise TypeError(details)
    return event
