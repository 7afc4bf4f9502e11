"""Decide from a window's requests whether the application has refused or lost a write.

A failure counts if it follows an action and the page has not repeated the request successfully. It is a server error,
a dropped connection, or any error status for a request that carries typed text. This module uses no browser.
"""

import html
import json
import re
import time
from collections import deque
from collections.abc import Callable, Mapping
from contextlib import suppress
from dataclasses import dataclass, field
from http import HTTPStatus
from urllib.parse import parse_qsl, unquote_plus, urlsplit

from clusterspec.jsonobjects import mapping_or_empty, walk_values
from clusterspec.probes.browser._page_text import has_words
from clusterspec.probes.browser._urls import format_url

SAFE_METHODS = frozenset({"GET", "HEAD", "OPTIONS", "PROPFIND", "REPORT", "SEARCH", "QUERY"})
_OPERATION_FIELDS = ("operationName", "method", "action", "_action", "op", "cmd", "do")
"""The fields with which GraphQL, JSON-RPC and front controllers select one of many operations at the same URL."""
_FORM = re.compile(r"[\w%.\[\]-]+=[^\s&]*(?:&[\w%.\[\]-]+=[^\s&]*)*")
_IDLE_STATUSES = frozenset({0, HTTPStatus.BAD_GATEWAY, HTTPStatus.GATEWAY_TIMEOUT})
"""How a proxy ends a connection that has been idle for too long. 0 stands for no response."""
_MIN_LONG_POLL_SECONDS = 1.0
_MAX_WRITES, _MAX_SEARCHED_BYTES, _MAX_KEPT_LENGTH = 1000, 4_000_000, 50_000


@dataclass(slots=True, eq=False)
class Write:
    """A request with an unsafe method. Times are Unix times.

    Attributes:
        endpoint: The URL without its query, followed by the operation that the request selects.
        content: The beginning of the values in the body.
        texts: The typed texts that the request carries.
        action: The number of the action that preceded it, or 0 if there was none since the page was opened.
        is_own: Whether it goes to the page's origin, or authenticates the user elsewhere.
        has_failed: Whether it got an error status, or lost its connection. Cancelling a request is no failure.
        was_held: Whether it was still unanswered when an action began.
        describe: Returns the failed request with the application's message.
        get_message: Returns only that message.

    """

    method: str
    url: str = field(repr=False)
    endpoint: tuple[str, ...] = field(repr=False)
    content: str = field(repr=False)
    texts: frozenset[str] = field(repr=False)
    action: int
    is_own: bool
    started_at: float = field(default_factory=time.time)
    ended_at: float = 0.0
    status: int = 0
    has_failed: bool = False
    was_held: bool = False
    describe: Callable[[], str] = str
    get_message: Callable[[], str] = str

    @property
    def has_succeeded(self) -> bool:
        """Whether the server has accepted the request."""
        return bool(self.status) and not self.has_failed

    @property
    def path(self) -> str:
        """The path of the URL."""
        return urlsplit(self.url).path

    def repeats(self, earlier: Write) -> bool:
        """Return whether this is another attempt at an earlier write, by the page or by the user."""
        is_by_user = self.action > earlier.action
        if not earlier.texts:
            return (self.method, self.endpoint) == (earlier.method, earlier.endpoint)
        if self.endpoint == earlier.endpoint:  # the user may have corrected the text
            return self.texts >= earlier.texts or (is_by_user and bool(self.texts))
        # Without another action, the same text at another URL is more likely a report of the error.
        return is_by_user and self.is_own >= earlier.is_own and self.texts >= earlier.texts


@dataclass(frozen=True, slots=True)
class WritePattern:
    """Selects failed writes by an optional method, a path or URL in which `*` is any text, and a status unless 0."""

    target: str
    status: int = 0

    def matches(self, write: Write) -> bool:
        """Return whether a write has failed in this way."""
        method, target = self.target.split(" ", 1) if re.match(r"[A-Z]+ ", self.target) else ("", self.target)
        regex = ".*".join(map(re.escape, target.split("*")))
        origin = "/".join(write.url.split("/", 3)[:3])
        urls = (write.url, write.url.partition("?")[0], format_url(write.url), unquote_plus(write.url))
        return (
            write.has_failed
            and method in {"", write.method}
            and self.status in {0, write.status}
            and any(re.fullmatch(regex, url.removeprefix(prefix)) for url in urls for prefix in ("", origin))
        )


class WriteLog:
    """The writes of one window, oldest first. `unsent_texts` are the typed texts that no request has carried yet."""

    def __init__(self) -> None:
        self.writes: deque[Write] = deque(maxlen=_MAX_WRITES)
        self.unsent_texts: set[str] = set()
        self._texts: set[str] = set()
        self._action_count = self._action = 0

    def begin_action(self, *, opens_page: bool = False) -> None:
        """Note an action. The requests of a page that was only opened are not the result of one."""
        self._action_count += 1
        self._action = 0 if opens_page else self._action_count
        for write in self.writes:
            write.was_held |= not write.ended_at

    def add_text(self, text: str) -> None:
        """Note a text that the user is about to type, or the name of a file that they upload."""
        if text.strip():
            self._texts.add(text)
            self.unsent_texts.add(text)

    def add_read(self, url: str) -> None:
        """Note a request with a safe method, which carries the text of a search."""
        self.unsent_texts -= {text for text in self.unsent_texts if has_words(unquote_plus(url), text)}

    def add_write(
        self, method: str, url: str, headers: Mapping[str, str], body: bytes | None, *, is_same_origin: bool
    ) -> Write:
        """Note the start of a write. `body` is None if the browser withholds it, as it does for a form with a file."""
        fields, content = _parse_body((body or b"")[:_MAX_SEARCHED_BYTES].decode("utf-8", "replace"))
        fields = {**dict(parse_qsl(urlsplit(url).query)), **fields}
        operation = (str(fields.get(name) or "")[:100] for name in _OPERATION_FIELDS)
        graphql = re.match(r"\s*(?:query|mutation)?[^{]{0,999}\{\s*\w+", str(fields.get("query", "")))
        endpoint = (url.partition("?")[0], *operation, graphql[0] if graphql else "")
        is_upload = body is None and headers.get("content-type", "").startswith("multipart/")
        # Once a text has been sent, it is also in the URL of unrelated requests about the new page.
        texts = {text for text in self.unsent_texts if is_upload or has_words(unquote_plus(url), text)}
        for earlier in self.writes:
            if (earlier.method, earlier.url) == (method, url) and earlier.has_failed:
                texts |= {text for text in earlier.texts if is_upload or has_words(unquote_plus(url), text)}
        # A text such as "1" may have been in the requests to this endpoint before anyone typed it.
        texts |= {
            text
            for text in self._texts
            if has_words(content, text)
            and not any(
                earlier.endpoint == endpoint
                and text not in earlier.texts
                and has_words(earlier.content, text)
                for earlier in self.writes
            )
        }
        is_own = is_same_origin or "authorization" in headers
        write = Write(
            method, url, endpoint, content[:_MAX_KEPT_LENGTH], frozenset(texts), self._action, is_own
        )
        self.writes.append(write)
        self.unsent_texts -= texts
        return write

    def classify_failures(self, is_displayed: Callable[[Write], bool]) -> tuple[list[Write], list[Write]]:
        """Return the failed writes that count, and those that only deserve a warning.

        `is_displayed` tells whether the page has shown an error for a write.
        """
        problems: list[Write] = []
        warnings: list[Write] = []
        writes = [*self.writes]
        for index, write in enumerate(writes):
            if not write.has_failed or any(
                later.has_succeeded and later.repeats(write) for later in writes[index + 1 :]
            ):
                continue
            # A page that saves through a queue never sends the typed text if an older entry keeps failing.
            if self.unsent_texts and write.is_own and is_displayed(write):
                problems.append(write)
            elif self._is_relevant_failure(write):
                is_background = not write.texts and any(
                    earlier.has_failed and not earlier.action and write.repeats(earlier)
                    for earlier in writes[: index + 1]
                )
                (warnings if is_background else problems).append(write)
        return problems, warnings

    def _is_relevant_failure(self, write: Write) -> bool:
        if write.texts:  # analytics on other hosts also get typed text, but then the application has it too
            return write.is_own or not any(
                other.is_own and other.texts & write.texts for other in self.writes
            )
        is_long_poll = (
            write.status in _IDLE_STATUSES
            and write.ended_at - write.started_at >= _MIN_LONG_POLL_SECONDS
            and any(other.was_held and not other.action and other.repeats(write) for other in self.writes)
        )
        is_broken = not write.status or write.status >= HTTPStatus.INTERNAL_SERVER_ERROR
        return write.is_own and is_broken and not is_long_poll


def _parse_body(body: str) -> tuple[dict[str, object], str]:
    """Return the top-level fields of a body, and all its values as text.

    Keys are left out, or the text "Error" would match every report of an error.
    """
    with suppress(ValueError, RecursionError):
        document: object = json.loads(body)
        values = (value for _, value in walk_values(document) if not isinstance(value, dict | list | None))
        return mapping_or_empty(document), html.unescape("\n".join(map(str, values)))
    if _FORM.fullmatch(body):
        pairs = parse_qsl(body)
        return dict(pairs), html.unescape("\n".join(value for _, value in pairs))
    return {}, html.unescape(re.sub(r'(?m)^Content-Disposition: form-data; name="[^"]*"', "", body))
