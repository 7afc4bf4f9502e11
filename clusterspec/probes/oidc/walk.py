"""An HTTP client that steps through a login like a browser: it keeps cookies, submits forms and follows redirects."""

import json
from collections.abc import Callable, Mapping
from dataclasses import dataclass, field
from typing import Any
from urllib.parse import urlencode, urlsplit
lazy from pathlib import Path

from requests.cookies import RequestsCookieJar

from clusterspec.core.jsonobjects import JsonObject, parse_json_object
from clusterspec.probes.describe import describe
from clusterspec.probes.oidc.pages import extract_text
from clusterspec.probes.outcomes import Malformed, NetworkFailure
from clusterspec.probes.web import http, redirects
lazy from clusterspec.probes.vantage import Vantage

_NO_HEADERS: Mapping[str, str] = {}
_MAX_REDIRECTS = 12


@dataclass(frozen=True, slots=True)
class Page:
    """An HTTP response, with header names in lower case.

    The URL, headers and body are omitted from its repr, because they may hold authorization codes, states and tokens.
    """

    url: str = field(repr=False)
    status: int
    headers: Mapping[str, str] = field(default_factory=dict[str, str], repr=False, compare=False)
    text: str = field(default="", repr=False)

    @property
    def location(self) -> str:
        """The absolute URL of a redirect; "" if it is none."""
        return redirects.resolve_location(self.url, self) if self.headers.get("location") else ""

    @property
    def host(self) -> str:
        """The requested host."""
        return host_of(self.url)

    @property
    def json(self) -> JsonObject | None:
        """The body as a JSON object; None if it is something else."""
        return parse_json_object(self.text.encode())

    def __str__(self) -> str:
        target = strip_query(self.location)
        title = describe(extract_text(self.text, "title", "h1"), 120)
        detail = f", a redirect to {target}" if target else f": {title}"
        return f"HTTP {self.status} from {strip_query(self.url)}{detail}"


def strip_query(url: str) -> str:
    """Return a URL without its query and fragment, which may hold secrets."""
    return url.partition("#")[0].partition("?")[0]


def host_of(url: str) -> str:
    """Return the host of a URL, lower case; "" if it has none."""
    return urlsplit(url).hostname or ""


class LoginSession:
    """An HTTP session with its own cookies. Each request may take `timeout` seconds."""

    def __init__(self, vantage: Vantage, roots: Path | None, *, timeout: float = 15.0) -> None:
        self.vantage = vantage
        self.jar = RequestsCookieJar()
        self._roots, self._timeout = roots, timeout

    def get(self, url: str, headers: Mapping[str, str] = _NO_HEADERS) -> Page | NetworkFailure:
        """Request a page; a redirect is returned, not followed."""
        return self.send("GET", url, headers)

    def post(
        self, url: str, fields: Mapping[str, str], headers: Mapping[str, str] = _NO_HEADERS
    ) -> Page | NetworkFailure:
        """Send a form."""
        all_headers = {"Content-Type": "application/x-www-form-urlencoded", **headers}
        return self.send("POST", url, all_headers, urlencode(fields).encode())

    def post_json(
        self, url: str, document: Mapping[str, Any], headers: Mapping[str, str] = _NO_HEADERS
    ) -> Page | NetworkFailure:
        """Send JSON."""
        all_headers = {"Content-Type": "application/json", "Accept": "application/json", **headers}
        return self.send("POST", url, all_headers, json.dumps(document).encode())

    def follow(self, page: Page | NetworkFailure, stop: Callable[[str], bool]) -> Page | NetworkFailure:
        """Follow redirects until `stop` returns true for a target URL, and return the last response."""
        if isinstance(page, NetworkFailure) or not page.location or stop(page.location):
            return page
        last = redirects.follow(
            page.location,
            self.get,
            lambda redirect: not stop(redirect.target),
            requests=_MAX_REDIRECTS,
            target=lambda _, next_page: next_page.location,
        )
        return last if isinstance(last, NetworkFailure) else last.answer

    def send(
        self, method: str, url: str, headers: Mapping[str, str], body: bytes | None = None
    ) -> Page | NetworkFailure:
        """Send a request; a redirect is returned, not followed."""
        if urlsplit(url).scheme not in {"http", "https"} or not host_of(url):
            return Malformed("the URL is not a valid HTTP(S) URL")
        try:
            response = http.request(
                self.vantage,
                method,
                url,
                verify=self._roots,
                headers=headers,
                body=body,
                timeout=self._timeout,
                jar=self.jar,
            )
        except ValueError:  # requests parses a redirect even if it does not follow it
            return Malformed("the URL or its redirect target is not a valid HTTP(S) URL")
        if isinstance(response, NetworkFailure):
            return response
        return Page(url, response.status, response.headers, response.text)
