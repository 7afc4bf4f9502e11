"""Record a window's alerts, toasts and failed requests as they appear. Most are gone when a later step times out."""

import re
import time
from collections import deque
from collections.abc import Generator, Sequence
from contextlib import contextmanager, suppress
from dataclasses import dataclass, field
from http import HTTPStatus
from typing import Protocol

lazy from playwright.sync_api import (
    BrowserContext,
    ConsoleMessage,
    Page,
    Request,
    Response,
    WebError,
    WebSocket,
)

from clusterspec.core.redaction import excerpts
from clusterspec.probes.browser.data_record import SOCKET, Alert, DataRecord, Write
from clusterspec.probes.browser.errors import BrowserError
from clusterspec.probes.browser.page_observer import OBSERVER_SCRIPT
from clusterspec.probes.browser.page_text import list_loaded_frames
from clusterspec.probes.browser.urls import format_url
from clusterspec.probes.browser.write_watcher import WriteWatcher, read_body
from clusterspec.probes.web.error_text import extract_error_text, is_error_document

_HAS_CHANGED_SCRIPT = """([key, since]) => (window[Symbol.for("clusterspec")]?.[key] ?? since) >= since"""
_REPORT = re.compile(
    r"clusterspec:(error|notice|success|alert|confirm|prompt)(\+message)?(\+red)?:(.+)", re.DOTALL
)
_BODY_REPORT = re.compile(r"clusterspec:body:(\S+) (.+)", re.DOTALL)
_MAX_EVENTS, _MAX_QUOTED_EVENTS, _MAX_REMEMBERED_WRITES = 100, 3, 5
_MAX_BODY_LENGTH, _MAX_LISTED_LENGTH, _MAX_QUOTE_LENGTH = 50_000, 2000, 200
_MAX_ANSWER_SECONDS = 3.0
_MAX_LOGGED_REQUESTS = 200
_ERROR, _NOTICE, _MINOR, _SUCCESS = range(4)  # the values of `PageEvent.rank`, most important first


class ActionObserver(Protocol):
    """Records the actions in a scenario's windows."""

    def record_action(self, page: Page, description: str) -> None:
        """Note that the current step has acted on a page."""
        ...

    def capture_result(self) -> None:
        """Capture the result of the last action, now that the page has settled or is about to change."""
        ...


@dataclass(slots=True)
class PageEvent:
    """A message that a page showed, or a failed request. `text` is unredacted, and `time` is a Unix time."""

    rank: int
    subject: str  # such as "the alert" or "HTTP 500 for POST /save"
    text: str = field(default="", repr=False)
    is_body: bool = False  # whether `text` is a response body or a WebSocket message
    time: float = field(default_factory=time.time)
    write: Write | None = field(default=None, repr=False)  # the write that has failed
    url: str = field(default="", repr=False)  # the URL of a request that has failed

    def quote_text(self, limit: int = _MAX_QUOTE_LENGTH) -> str:
        """Return the message on one line, without secrets."""
        text = excerpts.hide_known_secrets(self.text)
        text = excerpts.hide_possible_secrets(extract_error_text(text) if self.is_body else text)
        text = " ".join(text.split())
        return text if len(text) <= limit else f"{excerpts.redact_and_truncate(text, limit)} …"

    def describe(self, limit: int = _MAX_QUOTE_LENGTH) -> str:
        """Return the subject with the quoted message."""
        return f"{self.subject} “{text}”" if (text := self.quote_text(limit)) else self.subject


@dataclass(slots=True)
class _LoggedRequest:
    """A request for a page or for data. `outcome` is its status or error, or "" while there is none."""

    method: str
    url: str = field(repr=False)
    time: float = field(default_factory=time.time)
    outcome: str = ""


class PageActivity:
    """The events of all pages and frames of one browser context.

    Attributes:
        observer: Notified of each action, if set.
        action_started_at: The Unix time at which the last action began.
        acted_at: The same, but opening a page does not count.
        watcher: Follows the requests that may change something.
        side_tab: The tab of a fresh load, whose events do not count.
        sent_at: When a page last sent a WebSocket message, or 0.

    """

    def __init__(self, context: BrowserContext) -> None:
        self.observer: ActionObserver | None = None
        self.action_started_at = self.acted_at = self.sent_at = 0.0
        self.side_tab: Page | None = None
        self._is_opening_side_tab = False
        self._context = context
        self._events: deque[PageEvent] = deque(maxlen=_MAX_EVENTS)
        self._requests: dict[Request, _LoggedRequest] = {}
        self._traffic_at = self._relevant_since = self._first_acted_at = 0.0
        self._reported_bodies: deque[tuple[str, str]] = deque(maxlen=_MAX_REMEMBERED_WRITES)  # URL and text
        context.add_init_script(f"({OBSERVER_SCRIPT})()")
        context.on("console", self._on_console_message)
        context.on("request", self._on_request)
        context.on("response", self._on_response)
        context.on("requestfailed", self._on_request_failed)
        self.watcher = WriteWatcher(context, self.is_aside)  # its listeners must run after those above
        context.on("weberror", self._on_script_error)
        context.on("page", self._follow_page)
        for page in context.pages:
            self._follow_page(page)

    @property
    def record(self) -> DataRecord:
        """The record in which this window enters its writes and alerts."""
        return self.watcher.record

    def share_record(self, record: DataRecord, *, keeps_session: bool) -> None:
        """Continue in a scenario's record. Of a login, it gets only the requests that pages send by themselves."""
        record.writes += (write for write in self.record.writes if not (write.action or write.is_form))
        self.watcher.record, self.watcher.keeps_session = record, keeps_session
        self.watcher.follow_shared_workers()

    @contextmanager
    def open_side_tab(self) -> Generator[Page]:
        """Open a tab that does not become the window's page, and whose requests and alerts are not recorded."""
        self._is_opening_side_tab = True
        try:
            tab = self.side_tab = self._context.new_page()
        finally:
            self._is_opening_side_tab = False
        try:
            yield tab
        finally:
            tab.close()

    def is_aside(self, request: Request) -> bool:
        """Return whether a request comes from the side tab."""
        with suppress(BrowserError):  # a worker's request has no frame
            return self.side_tab is not None and request.frame.page is self.side_tab
        return False

    def capture_result(self) -> None:
        """Let the observer capture the result of the last action."""
        if self.observer:
            self.observer.capture_result()

    def begin_action(self, *, opens_page: bool = False) -> None:
        """Start the period in which `has_reacted` looks for an effect."""
        self.capture_result()
        self.action_started_at = time.time()
        self.acted_at = self.acted_at if opens_page else self.action_started_at
        self._first_acted_at = self._first_acted_at or self.acted_at
        number = self.record.begin_action()
        self.watcher.action = 0 if opens_page else number

    def end_action(self, page: Page, description: str) -> None:
        """Tell the observer about an action."""
        if self.observer:
            self.observer.record_action(page, description)

    def has_reacted(self, page: Page, *, ignore_attributes: bool = False) -> bool:
        """Return whether there was a request, a navigation or a DOM change since the action began."""
        since = self.action_started_at
        try:
            return self._traffic_at >= since or has_changed(page, since, ignore_attributes=ignore_attributes)
        except BrowserError:  # the page is navigating
            return True

    @property
    def may_send_more(self) -> bool:
        """Whether the page has sent nothing since the last action, or has not sent all typed text."""
        is_silent = self._traffic_at < self.acted_at
        return self.sent_at < self.acted_at and (is_silent or bool(self.record.unsent_texts))

    @property
    def is_sending(self) -> bool:
        """Whether a write is unanswered. Without typed text it may be a long poll, and counts only briefly."""
        return any(
            write.texts
            or (write.is_own and write.action and self.acted_at + _MAX_ANSWER_SECONDS > time.time())
            for write in self.watcher.pending.values()
        )

    def scan_alerts(self) -> None:
        """Let each frame report its new alerts now."""
        for page in self._context.pages:
            for frame in list_loaded_frames(page):
                with suppress(BrowserError):
                    frame.evaluate("""() => window[Symbol.for("clusterspec")]?.scan()""")

    def collect_events(self) -> list[PageEvent]:
        """Return all events, oldest first, with the writes whose failure no response of the page has shown."""
        self.scan_alerts()
        reported = {event.write for event in self._events}
        others = (
            PageEvent(_ERROR, write.summary, write.response, is_body=True, time=write.ended_at, write=write)
            for write in self.record.writes
            if write.failure and write.action and write.method != SOCKET and write not in reported
        )
        return sorted((*self._events, *others), key=lambda event: event.time)

    def format_requests(self) -> str:
        """Return the latest requests for pages and data, one per line and oldest first, with their ages."""
        now = time.time()
        return "\n".join(
            f"{now - sent.time:5.1f} s ago: {sent.method} {format_url(sent.url)}: {sent.outcome or 'no response'}"
            for sent in self._requests.values()
        )

    def ignore_events_before(self, timestamp: float) -> None:
        """Stop quoting earlier events, such as the "Please log in" of a login that then succeeded."""
        self._relevant_since = max(self._relevant_since, timestamp)

    def select_relevant(self, events: Sequence[PageEvent]) -> list[PageEvent]:
        """Leave out successes, recovered requests, greetings, and minor events from before the last action."""
        has_error_alert = any(
            event.rank == _ERROR and not event.is_body and event.time >= self._first_acted_at > 0
            for event in events
        )

        def is_relevant(event: PageEvent) -> bool:
            failed = event.write
            if event.time < self._relevant_since or event.rank == _SUCCESS:
                return False
            if failed and any(
                later.has_succeeded and later.started_at >= failed.started_at and later.repeats(failed)
                for later in self.record.writes
            ):
                return False
            if event.rank == _NOTICE and has_error_alert and not event.is_body and not event.url:
                return False
            if event.rank == _MINOR:  # such as the 401 that precedes a login
                return event.time >= self.action_started_at > 0
            return event.rank == _ERROR or event.time >= self._first_acted_at

        return list(filter(is_relevant, events))

    def _add_event(self, event: PageEvent) -> None:
        if len(self._events) == _MAX_EVENTS:  # a ticking status line must not displace an error
            self._events.remove(max(self._events, key=lambda stored: stored.rank))
        self._events.append(event)

    def _on_traffic(self, _subject: object) -> None:
        self._traffic_at = time.time()

    def _follow_page(self, page: Page) -> None:
        if self._is_opening_side_tab:
            return
        self._on_traffic(page)
        page.on("framenavigated", self._on_traffic)
        page.on("download", self._on_traffic)
        page.on("websocket", self._follow_websocket)

    def _follow_websocket(self, websocket: WebSocket) -> None:
        def on_message(payload: str | bytes) -> None:
            is_candidate = (
                isinstance(payload, str) and len(payload) < _MAX_BODY_LENGTH and '"error' in payload
            )
            if is_candidate and is_error_document(str(payload)):
                self._add_event(PageEvent(_NOTICE, "the WebSocket error", str(payload), is_body=True))

        def on_sent(_payload: str | bytes) -> None:
            self._traffic_at = self.sent_at = time.time()

        self.watcher.follow_socket(websocket)
        websocket.on("framesent", on_sent)
        websocket.on("framereceived", on_message)

    def _on_console_message(self, message: ConsoleMessage) -> None:
        if self.side_tab is not None and message.page is self.side_tab:
            return
        if message.type == "debug" and (body := _BODY_REPORT.fullmatch(message.text)):
            self._reported_bodies.append((body[1], body[2]))
            self._add_reported_bodies()
        if message.type == "debug" and (match := _REPORT.fullmatch(message.text)):
            rank, subject = {
                "error": (_ERROR, "the alert"),
                "notice": (_NOTICE, "the message"),
                "success": (_SUCCESS, "the message"),
                "alert": (_ERROR, "the JavaScript alert"),
            }.get(match[1], (_MINOR, "the JavaScript dialog"))
            self._add_event(event := PageEvent(rank, subject, match[4]))
            if match[1] in {"error", "notice", "alert"}:
                self.record.add_alert(
                    Alert(event.text, bool(match[2]), bool(match[3]), self.watcher.action, event.time)
                )

    def _on_script_error(self, error: WebError) -> None:
        self._add_event(PageEvent(_MINOR, "the script error", error.error.message))

    def _on_request(self, request: Request) -> None:
        if self.is_aside(request):
            return
        self._on_traffic(request)
        if request.resource_type in {"document", "xhr", "fetch"}:
            self._requests[request] = _LoggedRequest(request.method, request.url)
            if len(self._requests) > _MAX_LOGGED_REQUESTS:
                del self._requests[next(iter(self._requests))]

    def _on_response(self, response: Response) -> None:
        request, status = response.request, response.status
        if logged := self._requests.get(request):
            logged.outcome = f"HTTP {status}"
        if request.resource_type not in {"document", "xhr", "fetch", "script"} or self.is_aside(request):
            return
        if status < HTTPStatus.BAD_REQUEST:
            if request.method == "GET":
                self._mark_recovered(request)
            return
        is_refused_write = request.method != "GET" and status != HTTPStatus.UNAUTHORIZED
        # HTTP 501 is a normal response when a page probes for an optional feature.
        is_broken = status >= HTTPStatus.INTERNAL_SERVER_ERROR and status != HTTPStatus.NOT_IMPLEMENTED
        rank = _ERROR if is_refused_write or is_broken else _MINOR
        subject = f"HTTP {status} for {self.watcher.describe_request(request.method, request.url)}"
        event = PageEvent(
            rank, subject, is_body=True, write=self.watcher.pending.get(request), url=request.url
        )
        self._add_event(event)
        # Reading the body blocks, so the watcher must have the status first.
        self.watcher.answer(request, status)
        event.text = read_body(response)  # the browser discards it at the next navigation
        if event.write:
            self.watcher.add_body(event.write, event.text)
        self._add_reported_bodies()

    def _add_reported_bodies(self) -> None:
        """Give the latest failure of each URL the body that the page has reported, if the browser had none."""
        latest = {event.url: event for event in self._events}
        for url, text in reversed(self._reported_bodies):
            if url in latest and not latest[url].text:
                latest[url].text = text
                if write := latest[url].write:
                    self.watcher.add_body(write, text)

    def _mark_recovered(self, request: Request) -> None:
        for event in self._events:
            if event.url == request.url and not event.write:
                event.rank = _SUCCESS

    def _on_request_failed(self, request: Request) -> None:
        failure = (request.failure or "").removeprefix("net::")
        if (logged := self._requests.get(request)) and not logged.outcome:
            logged.outcome = failure
        if (
            "ERR_ABORTED" in failure
            or request.resource_type not in {"xhr", "fetch"}
            or self.is_aside(request)
        ):
            return
        rank = _MINOR if request.method == "GET" else _NOTICE
        subject = f"{failure} for {self.watcher.describe_request(request.method, request.url)}"
        self._add_event(PageEvent(rank, subject, write=self.watcher.pending.get(request), url=request.url))


def has_changed(page: Page, since: float, *, ignore_attributes: bool = False) -> bool:
    """Return whether any frame has changed since a Unix time. A frame without the observer counts as changed."""
    arguments = ["restructuredAt" if ignore_attributes else "changedAt", int(since * 1000)]
    return any(frame.evaluate(_HAS_CHANGED_SCRIPT, arguments) for frame in list_loaded_frames(page))


def summarize_events(events: Sequence[PageEvent]) -> str:
    """Quote the most informative events: errors before other messages, and the latest first."""
    quoted: list[tuple[PageEvent, str]] = []
    for event in sorted(events, key=lambda event: (event.rank, -event.time)):
        if len(quoted) == _MAX_QUOTED_EVENTS:
            break
        # Nested elements report parts of one message, and a toast often repeats a response.
        text = event.quote_text()
        is_repeated = bool(text) and any(text in description for _, description in quoted)
        if event.is_body and all(event.subject != other.subject for other, _ in quoted):
            quoted.append((event, event.subject if is_repeated else event.describe()))
        elif not (event.is_body or is_repeated or _is_part_of_another(event, events)):
            quoted.append((event, event.describe()))
    return ", ".join(dict.fromkeys(description for _, description in quoted))


def _is_part_of_another(event: PageEvent, events: Sequence[PageEvent]) -> bool:
    return bool(event.text) and any(
        event.text in other.text and event.text != other.text
        for other in events
        if not other.is_body and other.rank <= event.rank
    )


def format_timeline(events: Sequence[PageEvent]) -> str:
    """Return one line per event, with its age."""
    now = time.time()
    return "\n".join(
        f"{now - event.time:5.1f} s ago: {event.describe(_MAX_LISTED_LENGTH)}" for event in events
    )
