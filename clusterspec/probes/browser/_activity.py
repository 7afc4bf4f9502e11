"""Record a window's alerts, toasts and failed requests as they appear. Most are gone when a later step times out."""

from __future__ import annotations

import re
import time
from collections import deque
from collections.abc import Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from http import HTTPStatus
from typing import TYPE_CHECKING, Protocol

from clusterspec.probes.browser._dom import build_script
from clusterspec.probes.browser._page_text import has_words, list_loaded_frames
from clusterspec.probes.browser._urls import format_url
from clusterspec.probes.browser._writes import SAFE_METHODS, Write, WriteLog
from clusterspec.probes.browser.errors import BrowserError
from clusterspec.probes.web._error_text import extract_error_text, is_error_document
from clusterspec.redaction import _excerpts

if TYPE_CHECKING:
    from playwright.sync_api import (
        BrowserContext,
        ConsoleMessage,
        Page,
        Request,
        Response,
        WebError,
        WebSocket,
    )

# Runs in every frame before the page's own scripts. It records in `window[STATE]` when the DOM last changed, and
# reports each new text of an element that looks like an alert or a toast through the console, which needs no round
# trip. `_on_console_message` receives these reports. A text is an "error" if both its style (a class such as "danger")
# and its words suggest one. One of these signs is enough in an alert or a toast, or after user input.
_OBSERVER_SCRIPT = build_script(r"""() => {
    if (window[STATE]) return;
    const log = console.debug.bind(console), setTimer = setTimeout.bind(window), now = Date.now;
    const report = (kind, text) => log(`clusterspec:${kind}:${text.slice(0, 5000)}`);
    const ERROR_CLASSES = ["error", "danger", "negative", "invalid", "fail"];
    const NOTICE_CLASSES = ["toast", "snack", "alert", "flash", "notif", "notice", "noty", "growl", "warning"];
    const LIVE = "[role=alert], [role=alertdialog], [role=status], [aria-live=assertive], [aria-live=polite]";
    const NOTICE = [LIVE, ...[...ERROR_CLASSES, ...NOTICE_CLASSES].map(word => `[class*=${word} i]`)].join();
    const NOTICE_TAG = /-(toast|snackbar|alert|notification)\b/;
    const NO_NOTICE = "a, button, [role=button], nav, [role=navigation], [role=menu], [contenteditable], textarea";
    const [ERROR_CLASS, NOTICE_CLASS] = [ERROR_CLASSES, NOTICE_CLASSES].map(words => RegExp(words.join("|"), "i"));
    // A utility class with a condition, such as "invalid:border-red", says nothing about the element.
    const readStyle = element => ["class", "variant", "alert-type", "data-type"]
        .map(name => element.getAttribute(name)).join(" ").replace(/\S*[:[]\S*/g, "");
    const isNotice = element => element.matches(LIVE) || NOTICE_TAG.test(element.localName)
        || NOTICE_CLASS.test(readStyle(element));
    const ERROR_TEXT = /error|fail|could ?n.t|can ?n.t|can.t|unable|denied|invalid|went wrong|not allowed|refused/i;
    const texts = new Map(), changedRoots = new Set();
    let isScheduled = false, lastInput = "", lateScan;
    const add = element => {
        if (texts.has(element) || element.matches("html, body, h1, h2, h3, h4") || element.closest(NO_NOTICE)) return;
        if (texts.size < 500 || element.matches(LIVE)) texts.set(element, "");
    };
    const scan = () => {
        isScheduled = false;
        for (const root of changedRoots) for (const element of root.querySelectorAll(NOTICE))
            if (isNotice(element) || ERROR_CLASS.test(readStyle(element))) add(element);
        changedRoots.clear();
        for (const [element, previous] of texts) {
            if (!element.isConnected) {
                texts.delete(element);
                continue;
            }
            const isDrawn = element.checkVisibility({opacityProperty: true}) || NOTICE_TAG.test(element.localName);
            const isShort = isDrawn && element.textContent.length < 20000;
            const text = isShort ? tidy(readText(element, "button, textarea, select, [contenteditable]")) : "";
            texts.set(element, text);
            if (text === previous || !/\p{L}{2}/u.test(text)) continue;
            if (text.length > 400 && element.role !== "alert") continue;
            // One sign alone is often just a red label.
            const signs = ERROR_CLASS.test(readStyle(element)) + ERROR_TEXT.test(text);
            const style = readStyle(element.closest("[class*=success i]") ?? element);
            const isSuccess = !signs && (/success|positive/i.test(style) || /(?<!not )\bsuccessful/i.test(text));
            const isError = signs > 1 || (signs && (lastInput || isNotice(element)));
            report(isError ? "error" : isSuccess ? "success" : "notice", text);
        }
    };
    const state = {changedAt: 0, restructuredAt: 0, scan};
    Object.defineProperty(window, STATE, {value: state});
    const schedule = () => {
        if (!isScheduled) setTimer(scan, 80);
        isScheduled = true;
        // A toast that fades in becomes visible without another mutation.
        clearTimeout(lateScan);
        lateScan = setTimer(scan, 500);
    };
    const noteChanges = records => {
        if (records.length) state.changedAt = now();
        for (const {type, target, addedNodes} of records) {
            changedRoots.add(target.getRootNode());
            if (type !== "attributes") state.restructuredAt = state.changedAt;
            // Without a role or a class, only the words of new text tell an error.
            for (const node of !lastInput ? [] : type === "characterData" ? [target] : addedNodes) {
                const element = node.nodeType === 1 ? node : node.parentElement, text = node.textContent;
                if (element && text.length < 400 && ERROR_TEXT.test(text)) add(element);
            }
        }
        for (const root of changedRoots) if (!root.querySelectorAll) changedRoots.delete(root);
        schedule();
    };
    const observer = new MutationObserver(noteChanges);
    const observe = root => {
        observer.observe(root, {subtree: true, childList: true, attributes: true, characterData: true});
        changedRoots.add(root);
        if (NOTICE_TAG.test(root.host?.localName)) add(root.host);
        return root;
    };
    observe(document);
    const attachShadow = Element.prototype.attachShadow;
    Element.prototype.attachShadow = function (options) { return observe(attachShadow.call(this, options)); };
    addEventListener("DOMContentLoaded", () => { listRoots().forEach(observe); scan(); });
    // During a navigation, Chromium drops console messages from "pagehide". A removed frame gets no "beforeunload".
    for (const type of ["beforeunload", "pagehide"])
        addEventListener(type, () => { noteChanges(observer.takeRecords()); scan(); });
    for (const type of ["pointerdown", "keydown", "input"])
        addEventListener(type, () => { lastInput = type; }, true);
    for (const type of ["input", "copy", "scroll", "toggle", "play", "pause", "hashchange", "focusin"])
        addEventListener(type, () => {
            if (type !== "focusin" || isEditable(getFocused())) state.changedAt = now();
        }, true);
    addEventListener("invalid", ({target}) => {
        const label = tidy(target.labels?.[0]?.innerText || target.ariaLabel || target.name);
        // A refused form moves the focus to the field. Scripts also check fields while the user types.
        if (lastInput && lastInput !== "input")
            setTimer(() => getFocused() === target && report("error", `${label}: ${target.validationMessage}`));
    }, true);
    // Chromium keeps the body of an uncached response only if the page reads it, and many pages ignore an error's.
    // It also discards the body if the page reloads at once, so the page reports it too.
    const reportBody = (url, type, text) => /json|text|xml/.test(type ?? "text") && report("body", `${url} ${text}`);
    window.fetch = new Proxy(fetch, {apply: (...call) => Reflect.apply(...call).then(response => {
        if (response.status >= 400) response.clone().text()
            .then(text => reportBody(response.url, response.headers.get("content-type"), text), () => {});
        return response;
    })});
    // This listener precedes those of the page, which may remove the frame.
    window.XMLHttpRequest = new Proxy(XMLHttpRequest, {construct: (...call) => {
        const request = Reflect.construct(...call);
        request.addEventListener("readystatechange", () => request.readyState === 4 && request.status >= 400
            && typeof request.response === "string"
            && reportBody(request.responseURL, request.getResponseHeader("content-type"), request.response));
        return request;
    }});
    // A listener for Playwright's "dialog" event would have to answer the dialog.
    for (const name of ["alert", "confirm", "prompt"]) {
        const open = window[name].bind(window);
        window[name] = (...args) => {
            state.changedAt = state.restructuredAt = now();
            report(name, String(args[0] ?? ""));
            return open(...args);
        };
    }
}""")
_HAS_CHANGED_SCRIPT = """([key, since]) => (window[Symbol.for("clusterspec")]?.[key] ?? since) >= since"""
_REPORT = re.compile(r"clusterspec:(error|notice|success|alert|confirm|prompt):(.+)", re.DOTALL)
_BODY_REPORT = re.compile(r"clusterspec:body:(\S+) (.+)", re.DOTALL)
_MAX_EVENTS, _MAX_QUOTED_EVENTS, _MAX_REMEMBERED_WRITES = 100, 3, 5
_MAX_BODY_LENGTH, _MAX_LISTED_LENGTH, _MAX_QUOTE_LENGTH = 50_000, 2000, 200
_MAX_ANSWER_SECONDS = 3.0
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
        text = _excerpts.hide_known_secrets(self.text)
        text = _excerpts.hide_possible_secrets(extract_error_text(text) if self.is_body else text)
        text = " ".join(text.split())
        return text if len(text) <= limit else f"{_excerpts.redact_and_truncate(text, limit)} …"

    def describe(self, limit: int = _MAX_QUOTE_LENGTH) -> str:
        """Return the subject with the quoted message."""
        return f"{self.subject} “{text}”" if (text := self.quote_text(limit)) else self.subject


class PageActivity:
    """The events of all pages and frames of one browser context.

    Attributes:
        observer: Notified of each action, if set.
        action_started_at: The Unix time at which the last action began.
        acted_at: The same, but opening a page does not count.
        writes: The requests that may change something.
        typed_texts: The texts that steps have entered in fields.
        sent_at: When a page last sent a WebSocket message, or 0.

    """

    def __init__(self, context: BrowserContext) -> None:
        self.observer: ActionObserver | None = None
        self.action_started_at = self.acted_at = self.sent_at = 0.0
        self.writes = WriteLog()
        self.typed_texts: set[str] = set()
        self._context = context
        self._events: deque[PageEvent] = deque(maxlen=_MAX_EVENTS)
        # Finished API writes and their end times. `collect_events` looks for a JSON error behind a success status.
        self._api_writes: deque[tuple[Request, float]] = deque(maxlen=_MAX_REMEMBERED_WRITES)
        self._traffic_at = self._relevant_since = self._first_acted_at = 0.0
        self._reported_bodies: deque[tuple[str, str]] = deque(maxlen=_MAX_REMEMBERED_WRITES)  # URL and text
        self._pending_writes: dict[Request, Write] = {}
        context.add_init_script(f"({_OBSERVER_SCRIPT})()")
        context.on("console", self._on_console_message)
        context.on("request", self._on_request)
        context.on("response", self._on_response)
        context.on("requestfinished", self._on_request_finished)
        context.on("requestfailed", self._on_request_failed)
        context.on("weberror", self._on_script_error)
        context.on("page", self._follow_page)
        for page in context.pages:
            self._follow_page(page)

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
        self.writes.begin_action(opens_page=opens_page)

    def add_typed_text(self, text: str) -> None:
        """Note a text that a step is about to enter in a field."""
        self.typed_texts.add(text)
        self.writes.add_text(text)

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
        return self.sent_at < self.acted_at and (is_silent or bool(self.writes.unsent_texts))

    @property
    def has_written(self) -> bool:
        """Whether a page has sent anything after an action that the application may have stored."""
        return self.sent_at >= self._first_acted_at > 0 or any(write.action for write in self.writes.writes)

    @property
    def is_sending(self) -> bool:
        """Whether a write is unanswered. Without typed text it may be a long poll, and counts only briefly."""
        return any(
            write.texts
            or (write.is_own and write.action and self.acted_at + _MAX_ANSWER_SECONDS > time.time())
            for write in self._pending_writes.values()
        )

    def classify_failed_writes(self) -> tuple[list[Write], list[Write]]:
        """Return the failed writes that count, and those that only deserve a warning."""

        def is_displayed(write: Write) -> bool:
            # A client error is often routine, so an alert must quote it. Any alert will do for other failures.
            is_routine = HTTPStatus.BAD_REQUEST <= write.status < HTTPStatus.INTERNAL_SERVER_ERROR
            quotes = [str(write.status or ""), write.get_message()]
            return any(
                (event.rank == _ERROR and not is_routine)
                or any(has_words(event.text, quote) for quote in quotes)
                for event in self._events
                if not event.is_body and event.text and event.time >= write.started_at
            )

        return self.writes.classify_failures(is_displayed)

    def collect_events(self) -> list[PageEvent]:
        """Return all events, oldest first. Response bodies are read only here, since passing scenarios skip this."""
        for page in self._context.pages:
            for frame in list_loaded_frames(page):
                with suppress(BrowserError):
                    frame.evaluate("""() => window[Symbol.for("clusterspec")]?.scan()""")
        while self._api_writes:
            request, finished_at = self._api_writes.popleft()
            response = None
            with suppress(BrowserError):
                response = request.response()
            is_json = response and response.ok and "json" in response.headers.get("content-type", "")
            if response and is_json and is_error_document(body := _read_body(response)):
                self._events.append(
                    PageEvent(_ERROR, self._describe_response(response), body, is_body=True, time=finished_at)
                )
        return sorted(self._events, key=lambda event: event.time)

    def ignore_events_before(self, timestamp: float) -> None:
        """Stop quoting earlier events, such as the "Please log in" of a login that then succeeded."""
        self._relevant_since = max(self._relevant_since, timestamp)

    def select_relevant(self, events: Sequence[PageEvent]) -> list[PageEvent]:
        """Leave out successes, recovered requests, greetings, and minor events from before the last action."""

        def is_relevant(event: PageEvent) -> bool:
            failed = event.write
            if event.time < self._relevant_since or event.rank == _SUCCESS:
                return False
            if failed and any(
                later.has_succeeded and later.started_at >= failed.started_at and later.repeats(failed)
                for later in self.writes.writes
            ):
                return False
            if event.rank == _MINOR:  # such as the 401 that precedes a login
                return event.time >= self.action_started_at > 0
            return event.rank == _ERROR or event.time >= self._first_acted_at

        return list(filter(is_relevant, events))

    def _add_event(self, event: PageEvent) -> None:
        if len(self._events) == _MAX_EVENTS:  # a ticking status line must not displace an error
            self._events.remove(max(self._events, key=lambda stored: stored.rank))
        self._events.append(event)

    def _find_page_origin(self, request: Request) -> str:
        """Return the origin of a request if an open page has it too, and otherwise ""."""
        origin = "/".join(request.url.split("/", 3)[:3])
        return origin if any(page.url.startswith(f"{origin}/") for page in self._context.pages) else ""

    def _describe_request(self, request: Request) -> str:
        """Return the method and the URL, without the origin if that is the page's own."""
        return f"{request.method} {format_url(request.url).removeprefix(self._find_page_origin(request))}"

    def _describe_response(self, response: Response) -> str:
        return f"HTTP {response.status} for {self._describe_request(response.request)}"

    def _on_traffic(self, _subject: object) -> None:
        self._traffic_at = time.time()

    def _follow_page(self, page: Page) -> None:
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

        websocket.on("framesent", on_sent)
        websocket.on("framereceived", on_message)

    def _on_console_message(self, message: ConsoleMessage) -> None:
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
            self._add_event(PageEvent(rank, subject, match[2]))

    def _on_script_error(self, error: WebError) -> None:
        self._add_event(PageEvent(_MINOR, "the script error", error.error.message))

    def _on_request(self, request: Request) -> None:
        self._on_traffic(request)
        if request.resource_type not in {"document", "xhr", "fetch"}:
            return
        if request.method in SAFE_METHODS:
            self.writes.add_read(request.url)
            return
        self._pending_writes[request] = self.writes.add_write(
            request.method,
            request.url,
            request.headers,
            request.post_data_buffer,
            is_same_origin=bool(self._find_page_origin(request)),
        )

    def _end_write(self, request: Request, status: int, failure: PageEvent | None) -> None:
        if write := self._pending_writes.pop(request, None):
            write.ended_at, write.status = time.time(), status
            if failure:
                failure.write = write
                write.has_failed, write.describe, write.get_message = (
                    True,
                    failure.describe,
                    failure.quote_text,
                )

    def _on_response(self, response: Response) -> None:
        request, status = response.request, response.status
        is_relevant = request.resource_type in {"document", "xhr", "fetch", "script"}
        if status < HTTPStatus.BAD_REQUEST or not is_relevant:
            self._end_write(request, status, None)
            if is_relevant and request.method == "GET":
                self._mark_recovered(request)
            return
        is_refused_write = request.method != "GET" and status != HTTPStatus.UNAUTHORIZED
        # HTTP 501 is a normal response when a page probes for an optional feature.
        is_broken = status >= HTTPStatus.INTERNAL_SERVER_ERROR and status != HTTPStatus.NOT_IMPLEMENTED
        rank = _ERROR if is_refused_write or is_broken else _MINOR
        self._add_event(event := PageEvent(rank, self._describe_response(response), is_body=True))
        event.url = request.url
        self._end_write(request, status, event)
        event.text = _read_body(response)  # the browser discards it at the next navigation
        self._add_reported_bodies()

    def _add_reported_bodies(self) -> None:
        """Give the latest failure of each URL the body that the page has reported, if the browser had none."""
        latest = {event.url: event for event in self._events}
        for url, text in reversed(self._reported_bodies):
            if url in latest and not latest[url].text:
                latest[url].text = text

    def _mark_recovered(self, request: Request) -> None:
        for event in self._events:
            if event.url == request.url and not event.write:
                event.rank = _SUCCESS

    def _on_request_finished(self, request: Request) -> None:
        if request.method != "GET" and request.resource_type in {"xhr", "fetch"}:
            self._api_writes.append((request, time.time()))

    def _on_request_failed(self, request: Request) -> None:
        failure = (request.failure or "").removeprefix("net::")
        if "ERR_ABORTED" in failure:
            self._end_write(request, 0, None)
            return
        rank = _MINOR if request.method == "GET" else _NOTICE
        event = PageEvent(rank, f"{failure} for {self._describe_request(request)}")
        self._end_write(request, 0, event)
        if request.resource_type in {"xhr", "fetch"}:
            self._add_event(event)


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


def _read_body(response: Response) -> str:
    if re.search(r"json|text|xml", response.headers.get("content-type", "text")):
        with suppress(BrowserError):
            return response.body()[:_MAX_BODY_LENGTH].decode("utf-8", "replace")
    return ""
