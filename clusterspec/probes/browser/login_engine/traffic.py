"""Watch what a page sends during a login, and how the server responds."""

import re
from contextlib import ExitStack, suppress
from http import HTTPStatus
from typing import Any

lazy from playwright.sync_api import Page, Request, Response, WebSocket

from clusterspec.probes.browser.errors import BrowserError
from clusterspec.probes.browser.request_guard import carries_secret
from clusterspec.probes.browser.session import strip_query
lazy from clusterspec.probes.browser.screens import Window

_PASSWORD_CHALLENGE = re.compile(r"(?:^|[,\n]\s*)(?:basic|digest)\b", re.IGNORECASE)
_NAVIGATION_WAIT_MILLISECONDS = 1000


class Traffic:
    """Listens to a window until `cleanup` closes.

    Attributes:
        challenge_url: The URL of the current page, if it asks for HTTP authentication; otherwise "".
        has_sent: Whether the page has submitted a form, called an API or used a WebSocket since `reset`.
        rejection: The last write since `reset` that got an error status, or "".
        credential_rejection: How the latest password or code was rejected, if no request with it succeeded; or "".
        is_submission: Whether the current page is the direct response to a form, without a redirect.
        is_navigating: Whether a new page has been requested but not yet parsed.

    """

    STATE = (
        "challenge_url",
        "has_sent",
        "rejection",
        "credential_rejection",
        "is_submission",
        "is_navigating",
    )

    def __init__(self, window: Window, cleanup: ExitStack) -> None:
        self._window, self._cleanup = window, cleanup
        self.challenge_url = self.rejection = self.credential_rejection = self._secret = ""
        self.has_sent = self.is_submission = self.is_navigating = False
        self._writes: set[Request] = set()
        context = window.visitor.context
        self._listen(
            context,
            request=self._on_request,
            response=self._on_response,
            requestfailed=self._on_request_failed,
            page=self._on_page,
        )
        for page in context.pages:
            self._on_page(page)

    def reset(self, secret: str) -> None:
        """Forget what was sent before an action. `secret` is the password or code that the action submits, or ""."""
        if secret:
            self._secret, self.credential_rejection = secret, ""
        self.has_sent, self.rejection = False, ""
        self._writes.clear()

    def wait_for_document(self) -> None:
        """Wait briefly for a pending navigation. The event comes sooner than the next poll, and costs no CPU."""
        if self.is_navigating:
            with suppress(BrowserError):  # the wait has expired, or a popup has closed itself
                self._window.page.wait_for_event("domcontentloaded", timeout=_NAVIGATION_WAIT_MILLISECONDS)

    def _listen(self, emitter: Any, **handlers: object) -> None:
        for event, handler in handlers.items():
            emitter.on(event, handler)
            self._cleanup.callback(emitter.remove_listener, event, handler)

    def _on_page(self, page: Page) -> None:
        self.is_navigating = False
        self._listen(page, domcontentloaded=self._on_loaded, close=self._on_loaded, websocket=self._on_socket)

    def _on_loaded(self, _page: Page) -> None:
        self.is_navigating = False

    def _on_socket(self, socket: WebSocket) -> None:
        self._listen(socket, framesent=self._on_frame)

    def _on_frame(self, _payload: bytes | str) -> None:
        self.has_sent = True

    def _is_current_page(self, request: Request) -> bool:
        return request.is_navigation_request() and self._window.visited[-1:] == [request.url]

    def _on_request(self, request: Request) -> None:
        if self._is_current_page(request):
            self.is_navigating, self.challenge_url, self.is_submission = True, "", request.method != "GET"
        if request.method != "GET":
            self._writes.add(request)
        self.has_sent |= request.method != "GET" or request.resource_type in {"xhr", "fetch"}

    def _on_response(self, response: Response) -> None:
        request, status = response.request, response.status
        problem = (
            f"HTTP {status} for {_describe_request(request)}" if status >= HTTPStatus.BAD_REQUEST else ""
        )
        if problem and request in self._writes:
            self.rejection = problem
        if self._is_credential_request(request):
            # An accepted secret is no longer watched: a page may send it with each request, and some of those fail.
            self._secret, self.credential_rejection = self._secret if problem else "", problem
        if (
            status == HTTPStatus.UNAUTHORIZED
            and self._is_current_page(request)
            and _PASSWORD_CHALLENGE.search(response.headers.get("www-authenticate", ""))
        ):
            self.challenge_url = request.url

    def _on_request_failed(self, request: Request) -> None:
        if self._is_current_page(request):
            self.is_navigating = False
        if self._is_credential_request(request) and "ERR_ABORTED" not in (request.failure or ""):
            self.credential_rejection = f"no response for {_describe_request(request)}"

    def _is_credential_request(self, request: Request) -> bool:
        if not self._secret or request.resource_type not in {"document", "xhr", "fetch"}:
            return False
        body = (request.post_data_buffer or b"").decode("utf-8", "replace")
        return carries_secret(request.url, request.headers, body, self._secret)


def _describe_request(request: Request) -> str:
    return f"{request.method} {strip_query(request.url)}"
