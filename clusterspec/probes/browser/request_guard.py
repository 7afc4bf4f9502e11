"""Block browser requests that would carry a typed secret to a host that is not configured for it.

Checking the page's URL is not enough: a form may post to another host, and a 307 or 308 redirect repeats the POST
there. Playwright's routes do not see redirects, so this module uses the Fetch domain of the DevTools protocol.
"""

import json
from collections.abc import Callable, Mapping
from contextlib import suppress
from typing import Any
from urllib.parse import parse_qsl, unquote, unquote_plus, urlsplit

lazy from playwright.sync_api import Page

from clusterspec.core.text import decode_base64
from clusterspec.probes.browser.errors import BrowserError
from clusterspec.probes.browser.session import strip_query


class RequestGuard:
    """Inspects a page's requests until `close` is called. `blocked` lists the URLs of the blocked requests."""

    def __init__(self, page: Page, secret: str, is_allowed: Callable[[str], bool]) -> None:
        self.blocked: list[str] = []
        self._secret, self._is_allowed = secret, is_allowed
        self._devtools: Any = page.context.new_cdp_session(page)
        self._devtools.on("Fetch.requestPaused", self._inspect_request)
        self._devtools.send("Fetch.enable")
        # A service worker would send the page's requests where this session cannot see them.
        self._devtools.send("Network.enable")
        self._devtools.send("Network.setBypassServiceWorker", {"bypass": True})

    def close(self) -> None:
        """Stop inspecting requests."""
        with suppress(BrowserError):
            self._devtools.detach()

    def _inspect_request(self, event: Mapping[str, Any]) -> None:
        request, request_id = event["request"], {"requestId": event["requestId"]}
        url, entries = request["url"], request.get("postDataEntries", ())
        body = "".join(decode_base64(entry.get("bytes", "")) for entry in entries)
        with suppress(BrowserError):  # the page has cancelled the request
            if self._is_allowed(url) or not carries_secret(url, request["headers"], body, self._secret):
                self._devtools.send("Fetch.continueRequest", request_id)
            else:
                self.blocked.append(strip_query(url))
                self._devtools.send("Fetch.failRequest", {**request_id, "errorReason": "BlockedByClient"})


def carries_secret(url: str, headers: Mapping[str, str], body: str, secret: str) -> bool:
    """Return whether a request has a secret in its query, its body or a header that a script may set."""
    # Only whole query values count, because a weak password such as "admin" also occurs in ordinary URLs.
    if any(value == secret for _, value in parse_qsl(urlsplit(url).query)):
        return True
    texts = [body]
    for name, value in headers.items():
        if name.lower().startswith(("authorization", "x-")):
            texts += [value, decode_base64(value.rpartition(" ")[2])]
    spellings = (secret, json.dumps(secret, ensure_ascii=False)[1:-1])
    return any(
        spelling in decoded
        for text in texts
        for decoded in (text, unquote(text), unquote_plus(text))
        for spelling in spellings
    )
