"""Remember the tokens with which a page authenticates its own requests, so that HTTP steps can do the same."""

import re
from collections.abc import Callable
from contextlib import suppress
from http import HTTPStatus
from urllib.parse import urlsplit

lazy from playwright.sync_api import BrowserContext, Page, Request, Response, WebSocket

from clusterspec.core.redaction import names
from clusterspec.core.text import encode_base64
from clusterspec.probes.browser.errors import BrowserError
lazy from clusterspec.probes.browser.login_engine.request import LoginRequest
lazy from clusterspec.probes.browser.screens import Window

_NAMED_TOKEN = re.compile(r'token="([^"]+)"', re.IGNORECASE)
_SOCKET_TOKEN = re.compile(r'"access_?token"\s*:\s*"([\w.~+/=-]+)"', re.IGNORECASE)
"""A WebSocket cannot have headers, so a page such as Home Assistant's sends its bearer token in a message."""
_MAX_SOCKET_MESSAGES = 3
_MAX_POLLS, _POLL_MILLISECONDS = 30, 100
_MIN_TOKEN_LENGTH = 10
"""Longer than "undefined", which a page may send before it has a token."""
_Origin = tuple[bool, str, int]


def _get_origin(url: str) -> _Origin:
    parts = urlsplit(url)
    is_secure = parts.scheme in {"https", "wss"}
    return is_secure, parts.hostname or "", parts.port or (443 if is_secure else 80)


def _extract_token(value: str) -> str:
    """Return the secret part of a header's value, or "" if it has none."""
    named, words = _NAMED_TOKEN.search(value), value.split()
    token = named[1] if named else words[-1] if len(words) in {1, 2} else ""
    return token if len(token) >= _MIN_TOKEN_LENGTH else ""


class PageTokens:
    """The latest token headers that a window has sent to each origin. `redact` receives each name and token."""

    def __init__(
        self, context: BrowserContext, login: LoginRequest, redact: Callable[[str, str], None]
    ) -> None:
        self._login, self._redact = login, redact
        self._headers: dict[_Origin, dict[str, str]] = {}
        self._navigations: dict[_Origin, Request] = {}
        self._polls_left = _MAX_POLLS
        self._tokens: set[str] = set()
        context.on("request", self._on_request)
        context.on("response", self._on_response)
        context.on("page", self._on_page)
        for page in context.pages:
            self._on_page(page)

    def wait_for_first_requests(self, window: Window) -> None:
        """Give a page that is still loading a moment to send its token. Only the first call waits."""
        with suppress(BrowserError):
            while self._polls_left and not self._headers and window.is_awaiting_content:
                self._polls_left -= 1
                window.page.wait_for_timeout(_POLL_MILLISECONDS)
        self._polls_left = 0

    def get_headers(self, url: str) -> dict[str, str]:
        """Return the headers that the window itself sends to a URL's origin."""
        origin = _get_origin(url)
        # A browser that passed HTTP authentication in an earlier scenario adds a header that scripts do not see.
        if navigation := self._navigations.pop(origin, None):
            with suppress(BrowserError):
                value = navigation.header_value("authorization") or ""
                if value.startswith("Basic ") and "authorization" not in self._headers.get(origin, {}):
                    self._remember(url, "authorization", value)
        return dict(self._headers.get(origin, {}))

    def _remember(self, url: str, name: str, value: str) -> None:
        if (token := _extract_token(value)) and value.isascii() and value.isprintable():
            if token not in self._tokens:
                self._tokens.add(token)
                self._redact(f"the header {name}", token)
            self._headers.setdefault(_get_origin(url), {})[name] = value

    def _on_request(self, request: Request) -> None:
        if request.is_navigation_request():
            self._navigations[_get_origin(request.url)] = request
        # A redirect takes headers to an origin that the page has not chosen.
        elif request.resource_type in {"xhr", "fetch"} and request.redirected_from is None:
            for name, value in request.headers.items():
                # At a token endpoint, Basic authentication identifies the OAuth client instead of the user.
                is_client = value.startswith("Basic ") and "token" in urlsplit(request.url).path
                if names.is_login_header(name) and not is_client:
                    self._remember(request.url, name, value)

    def _on_response(self, response: Response) -> None:
        login, url = self._login, response.url
        if response.status != HTTPStatus.UNAUTHORIZED or not response.request.is_navigation_request():
            return
        if response.headers.get("www-authenticate", "").lower().startswith("basic") and login.is_allowed(url):
            encoded = encode_base64(f"{login.username}:{login.password}")
            self._remember(url, "authorization", f"Basic {encoded}")

    def _on_page(self, page: Page) -> None:
        page.on("websocket", self._on_socket)

    def _on_socket(self, socket: WebSocket) -> None:
        remaining = _MAX_SOCKET_MESSAGES

        def inspect_message(payload: bytes | str) -> None:
            nonlocal remaining
            remaining -= 1
            if remaining >= 0 and isinstance(payload, str) and (match := _SOCKET_TOKEN.search(payload)):
                self._remember(socket.url, "authorization", f"Bearer {match[1]}")

        socket.on("framesent", inspect_message)
