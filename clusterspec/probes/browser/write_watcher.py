"""Enters the writes of a window in a `DataRecord`, whether a page, a worker or a WebSocket sends them."""

import json
import re
import time
from collections.abc import Callable, Mapping
from contextlib import suppress
from http import HTTPStatus
from typing import Any
from urllib.parse import urljoin

lazy from playwright.sync_api import BrowserContext, Request, Response, WebSocket

from clusterspec.core.jsonobjects import mapping_or_empty, parse_json
from clusterspec.probes.browser.data_record import SAFE_METHODS, SOCKET, DataRecord, Write
from clusterspec.probes.browser.errors import BrowserError
from clusterspec.probes.browser.urls import format_url
from clusterspec.probes.web import barriers
from clusterspec.probes.web.error_text import is_error_document
from clusterspec.probes.web.login_forms import parse_layout

_MAX_BODY_LENGTH = 50_000
_SAME_METHOD_REDIRECTS = frozenset({HTTPStatus.TEMPORARY_REDIRECT, HTTPStatus.PERMANENT_REDIRECT})
_SESSION_ENDPOINT = re.compile(r"(?:sign|log)[-_]?(?:in|on|out|off)|session|oauth|saml", re.IGNORECASE)


def read_body(response: Response) -> str:
    """Return the beginning of a textual response, or "" if the browser no longer has it."""
    if re.search(r"json|text|xml", response.headers.get("content-type", "text")):
        with suppress(BrowserError):
            return response.body()[:_MAX_BODY_LENGTH].decode("utf-8", "replace")
    return ""


class WriteWatcher:
    """Follows the writes of one browser context. `is_ignored` selects the requests of another tab.

    Attributes:
        action: The number of the window's last action, or 0 if there was none since its page was opened.
        keeps_session: Whether the user is signed in and stays so, which makes a redirect to a login a refusal.
        pending: The unanswered writes.

    """

    def __init__(self, context: BrowserContext, is_ignored: Callable[[Request], bool]) -> None:
        self.record = DataRecord()
        self.action = 0
        self.keeps_session = False
        self.pending: dict[object, Write] = {}
        self._context, self._is_ignored = context, is_ignored
        self._unread: dict[Request, Write] = {}  # answered writes whose body may still report a failure
        context.on("request", self._on_request)
        context.on("response", self._on_response)
        context.on("requestfinished", self._on_request_finished)
        context.on("requestfailed", self._on_request_failed)

    def follow_shared_workers(self) -> None:
        """Also follow the requests of shared workers, which Playwright does not report."""
        SharedWorkers(self._context, self)

    def describe_request(self, method: str, url: str) -> str:
        """Return the method and the URL, without the origin if that is the page's own."""
        return f"{method} {format_url(url).removeprefix(self._find_page_origin(url))}"

    def begin(
        self, key: object, method: str, url: str, headers: Mapping[str, str], body: bytes | None
    ) -> Write:
        """Note the start of a write. The names of `headers` are in lower case."""
        write = self.pending[key] = self.record.add_write(
            method,
            url,
            body,
            action=self.action,
            is_own=method == SOCKET or bool(self._find_page_origin(url)) or "authorization" in headers,
            is_upload=body is None and headers.get("content-type", "").startswith("multipart/"),
        )
        write.summary = self.describe_request(method, url)
        return write

    def answer(self, key: object, status: int, location: str = "") -> Write | None:
        """Note the status of a write, and the URL to which it is redirected."""
        if (write := self.pending.pop(key, None)) is None:
            return None
        write.ended_at, write.status = time.time(), status
        write.summary = f"HTTP {status} for {write.summary}"
        if status >= HTTPStatus.BAD_REQUEST:
            write.failure = "status"
        elif location and barriers.classify_external_redirect(urljoin(write.url, location)).kind == "login":
            self._note_login(write)
        return write

    def fail(self, key: object, error: str) -> None:
        """Note that a write has ended without a response."""
        if write := self.pending.pop(key, None):
            write.ended_at = time.time()
            if "ERR_ABORTED" not in error:
                write.failure, write.summary = (
                    "connection",
                    f"{error.removeprefix('net::')} for {write.summary}",
                )

    def add_body(self, write: Write, body: str) -> None:
        """Note the body of a response, which may report a failure behind a good status."""
        if not write.failure and is_error_document(body):
            write.failure = "body"
        if write.failure:
            write.response = write.response or body

    def follow_socket(self, socket: WebSocket) -> None:
        """Treat the messages after an action as writes, and an error with the same id as a refusal."""
        sent: dict[str, Write] = {}

        def on_sent(payload: str | bytes) -> None:
            if self.action:
                body = payload.encode(errors="replace") if isinstance(payload, str) else payload
                write = self.begin(socket, SOCKET, socket.url, {}, body)
                del self.pending[socket]
                write.ended_at, write.status = write.started_at, HTTPStatus.SWITCHING_PROTOCOLS
                sent[_get_message_id(payload)] = write

        def on_received(payload: str | bytes) -> None:
            is_candidate = (
                isinstance(payload, str) and len(payload) < _MAX_BODY_LENGTH and '"error' in payload
            )
            if is_candidate and (write := sent.pop(_get_message_id(payload), None)):
                self.add_body(write, str(payload))

        socket.on("framesent", on_sent)
        socket.on("framereceived", on_received)

    def _find_page_origin(self, url: str) -> str:
        origin = "/".join(url.split("/", 3)[:3])
        return origin if any(page.url.startswith(f"{origin}/") for page in self._context.pages) else ""

    def _note_login(self, write: Write) -> None:
        """A login, a sign-out, a registration and a new password all rightly lead to a login page."""
        secrets = {typed.text for typed in self.record.typed if typed.kind == "secret"}
        is_about_session = write.texts & secrets or _SESSION_ENDPOINT.search(
            write.url.rstrip("/").rpartition("/")[2]
        )
        if not is_about_session and (self.keeps_session or (write.texts and not write.is_form)):
            write.failure, write.summary = "login", f"a redirect to a login page, {write.summary}"

    def _on_request(self, request: Request) -> None:
        if request.resource_type not in {"document", "xhr", "fetch"} or self._is_ignored(request):
            return
        earlier = request.redirected_from
        if earlier in self.pending:
            self.pending[request] = self.pending.pop(earlier)
        elif earlier in self._unread:
            self._unread[request] = self._unread.pop(earlier)
        elif request.method in SAFE_METHODS:
            self.record.add_read(request.url)
        else:
            write = self.begin(
                request, request.method, request.url, request.headers, request.post_data_buffer
            )
            write.is_form = request.resource_type == "document"

    def _on_response(self, response: Response) -> None:
        request, status, location = response.request, response.status, response.headers.get("location", "")
        if request not in self.pending:
            return
        is_redirect = HTTPStatus.MULTIPLE_CHOICES <= status < HTTPStatus.BAD_REQUEST
        if status in _SAME_METHOD_REDIRECTS and not barriers.is_login_endpoint(location):
            return
        if response.from_service_worker and response.ok:
            # Only the worker's own request, which is reported too, shows what the server has answered.
            write = self.pending.pop(request)
            with suppress(ValueError):
                self.record.writes.remove(write)
            self.record.unsent_texts |= write.texts.difference(*(other.texts for other in self.record.writes))
            return
        write = self.answer(request, status, location if is_redirect else "")
        if write and write.action and not (write.failure or write.is_form):
            self._unread[request] = write

    def _on_request_finished(self, request: Request) -> None:
        if request not in self._unread:
            return
        with suppress(BrowserError):
            if not (response := request.response()) or not response.ok:
                return  # a redirect, whose target is the next request
            write, media_type = self._unread.pop(request), response.headers.get("content-type", "")
            if request.redirected_from and "html" in media_type:
                layout = parse_layout(read_body(response).encode())
                if layout.login_form and not layout.shows_application:
                    self._note_login(write)
            elif not request.redirected_from:
                self.add_body(write, read_body(response))

    def _on_request_failed(self, request: Request) -> None:
        self._unread.pop(request, None)
        self.fail(request, request.failure or "")


def _get_message_id(payload: str | bytes) -> str:
    return str(mapping_or_empty(parse_json(payload)).get("id")) if isinstance(payload, str) else ""


class SharedWorkers:
    """Follows the requests of a context's shared workers until it closes."""

    def __init__(self, context: BrowserContext, watcher: WriteWatcher) -> None:
        self._watcher, self._message_count = watcher, 0
        self._asked: dict[int, Write] = {}  # the writes whose response body was requested, by message id
        self._answered: dict[object, Write] = {}
        if context.browser is None or not context.pages:
            return
        page_session: Any = context.new_cdp_session(context.pages[0])
        self._context_id = page_session.send("Target.getTargetInfo")["targetInfo"]["browserContextId"]
        page_session.detach()
        self._session: Any = context.browser.new_browser_cdp_session()
        self._session.on("Target.targetCreated", self._attach)
        self._session.on("Target.receivedMessageFromTarget", self._on_message)
        self._session.send(
            "Target.setDiscoverTargets", {"discover": True, "filter": [{"type": "shared_worker"}]}
        )
        context.on("close", self._close)

    def _close(self, _context: BrowserContext) -> None:
        self._context_id = None
        with suppress(BrowserError):
            self._session.detach()

    def _attach(self, event: Mapping[str, Any]) -> None:
        if (target := event["targetInfo"]).get("browserContextId") == self._context_id:
            with suppress(BrowserError):  # the worker has ended
                reply = self._session.send("Target.attachToTarget", {"targetId": target["targetId"]})
                self._send(reply["sessionId"], "Network.enable", {"maxPostDataSize": 1_000_000})

    def _send(self, session_id: str, method: str, parameters: Mapping[str, object]) -> None:
        self._message_count += 1
        message = json.dumps({"id": self._message_count, "method": method, "params": parameters})
        with suppress(BrowserError):
            self._session.send("Target.sendMessageToTarget", {"sessionId": session_id, "message": message})

    def _on_message(self, event: Mapping[str, Any]) -> None:
        message, watcher = json.loads(event["message"]), self._watcher
        details = message.get("params", {})
        key = (event["sessionId"], details.get("requestId"))
        match message.get("method"):
            case "Network.requestWillBeSent" if redirect := details.get("redirectResponse"):
                watcher.answer(key, redirect["status"], details["request"]["url"])
            case "Network.requestWillBeSent" if (request := details["request"])["method"] not in SAFE_METHODS:
                headers = {name.lower(): value for name, value in request["headers"].items()}
                body = request["postData"].encode(errors="replace") if "postData" in request else None
                watcher.begin(key, request["method"], request["url"], headers, body)
            case "Network.responseReceived" if write := watcher.answer(key, details["response"]["status"]):
                self._answered[key] = write
            case "Network.loadingFinished" if write := self._answered.pop(key, None):
                self._asked[self._message_count + 1] = write
                self._send(key[0], "Network.getResponseBody", {"requestId": key[1]})
            case "Network.loadingFailed":
                watcher.fail(key, details["errorText"])
            case None if write := self._asked.pop(message.get("id"), None):
                result = message.get("result", {})
                watcher.add_body(write, "" if result.get("base64Encoded") else result.get("body", ""))
            case _:
                pass
