"""The record of what happened to one scenario's own data: the texts that it typed and the files that it uploaded.

The record holds only observations: requests, alerts, and what pages showed. `data_verdicts` draws every conclusion
from them. Neither module uses a browser. Times are Unix times, and no text is redacted.
"""

import base64
import binascii
import gzip
import html
import json
import re
import time
import zlib
from contextlib import suppress
from dataclasses import dataclass, field
from io import BytesIO
from typing import Literal
from urllib.parse import parse_qsl, unquote_plus, urlsplit

from clusterspec.core.jsonobjects import mapping_or_empty, walk_values
from clusterspec.probes.browser.page_text import has_words
from clusterspec.probes.browser.urls import format_url

SAFE_METHODS = frozenset({"GET", "HEAD", "OPTIONS", "PROPFIND", "REPORT", "SEARCH", "QUERY"})
SOCKET = "WebSocket"
"""The method of a write that is a WebSocket message."""
type TextKind = Literal["text", "search", "secret"]
type Place = Literal["content", "message", "nowhere"]
"""Where a page shows a text. A message is an alert, a toast or a similar notice."""
_OPERATION_FIELDS = ("operationName", "method", "action", "_action", "op", "cmd", "do")
"""The fields with which GraphQL, JSON-RPC and front controllers select one of many operations at the same URL."""
_FORM = re.compile(r"[\w%.\[\]-]+=[^\s&]*(?:&[\w%.\[\]-]+=[^\s&]*)*")
_BASE64 = re.compile(r"[A-Za-z0-9+/_-]{8,}")
_MAX_ENTRIES, _MAX_SEARCHED_BYTES, _MAX_KEPT_LENGTH = 1000, 4_000_000, 50_000


@dataclass(frozen=True, slots=True)
class Typed:
    """A text that a step has entered, or the name of a file that it has uploaded."""

    text: str = field(repr=False)
    kind: TextKind
    time: float


@dataclass(slots=True, eq=False)
class Write:
    """A request with an unsafe method, or a WebSocket message.

    Attributes:
        endpoint: The URL without its query, followed by the operation that the request selects.
        content: The beginning of the values in the body.
        texts: The typed texts that the request is seen to carry.
        action: The number of the action that preceded it, or 0 if there was none since the page was opened.
        is_own: Whether it goes to the page's origin, or authenticates the user elsewhere.
        size: The length of the body, or None if the browser withholds it.
        is_form: Whether it is a navigation, which the page cannot repeat by itself.
        deletes: If the action was a deletion, the text that named its item, which may be ""; otherwise None.
        failure: How it has failed, if it has. A request that the page cancels has not.
        summary: The status and the request, for messages.
        response: The body of a failed write.
        was_held: Whether it was still unanswered when an action began.

    """

    method: str
    url: str = field(repr=False)
    endpoint: tuple[str, ...] = field(repr=False)
    content: str = field(repr=False)
    texts: frozenset[str] = field(repr=False)
    action: int
    is_own: bool
    started_at: float
    size: int | None = 0
    is_form: bool = False
    is_cleanup: bool = False
    deletes: str | None = field(default=None, repr=False)
    ended_at: float = 0.0
    status: int = 0
    failure: Literal["", "status", "connection", "body", "login"] = ""
    summary: str = ""
    response: str = field(default="", repr=False)
    was_held: bool = False

    @property
    def has_succeeded(self) -> bool:
        """Whether the server's response reports no failure."""
        return bool(self.status) and not self.failure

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
class Alert:
    """A text that appeared after the numbered action, and that may report an error.

    Attributes:
        is_message: Whether it is an alert or a toast, rather than a label or other content.
        is_red: Whether it has the style of an error.

    """

    text: str = field(repr=False)
    is_message: bool
    is_red: bool
    action: int
    time: float


@dataclass(frozen=True, slots=True)
class Sighting:
    """Where a page showed a text, or that it did not.

    Attributes:
        loaded_at: When a GET request fetched the page from the server, or 0 if the page came in another way.
        is_expected: Whether a step demands this result.
        neighbours: If the text is a new item of a list, the texts of the other items.
        url: A URL that shows the same page without repeating a write, or "".

    """

    text: str = field(repr=False)
    place: Place
    time: float
    loaded_at: float = 0.0
    is_expected: bool = False
    neighbours: tuple[str, ...] = field(default=(), repr=False)
    url: str = field(default="", repr=False)


@dataclass(frozen=True, slots=True)
class FreshLoad:
    """The text of a page that was loaded again in another tab."""

    url: str = field(repr=False)
    text: str = field(repr=False)
    time: float


@dataclass(frozen=True, slots=True)
class WritePattern:
    """Selects writes by an optional method, a path or URL in which `*` is any text, and a status unless 0."""

    target: str
    status: int = 0

    def matches(self, write: Write) -> bool:
        """Return whether a write has this target and this status."""
        method, target = self.target.split(" ", 1) if re.match(r"[A-Z]+ ", self.target) else ("", self.target)
        regex = ".*".join(map(re.escape, target.split("*")))
        origin = "/".join(write.url.split("/", 3)[:3])
        urls = (write.url, write.url.partition("?")[0], format_url(write.url), unquote_plus(write.url))
        return (
            method in {"", write.method}
            and self.status in {0, write.status}
            and any(re.fullmatch(regex, url.removeprefix(prefix)) for url in urls for prefix in ("", origin))
        )


@dataclass(slots=True)
class DataRecord:
    """The observations of all windows of a scenario, oldest first.

    Attributes:
        unique: The value of `{unique}`.
        unsent_texts: The typed texts that no request has carried yet.
        other_writes: The time and the text of each step outside the browser that may have stored something.
        denials: When a step expected a denial.
        allowed: The writes that the scenario allows to fail.
        deletes: The value of `Write.deletes` for the writes that start now.

    """

    unique: str = ""
    typed: list[Typed] = field(default_factory=list[Typed])
    unsent_texts: set[str] = field(default_factory=set[str], repr=False)
    writes: list[Write] = field(default_factory=list[Write])
    alerts: list[Alert] = field(default_factory=list[Alert])
    sightings: list[Sighting] = field(default_factory=list[Sighting])
    loads: list[FreshLoad] = field(default_factory=list[FreshLoad])
    other_writes: list[tuple[float, str]] = field(default_factory=list[tuple[float, str]], repr=False)
    denials: list[float] = field(default_factory=list[float])
    allowed: list[WritePattern] = field(default_factory=list[WritePattern])
    action_count: int = 0
    is_cleaning_up: bool = False
    deletes: str | None = field(default=None, repr=False)

    def begin_action(self) -> int:
        """Note an action, and return its number."""
        self.action_count += 1
        for write in self.writes:
            write.was_held |= not write.ended_at
        return self.action_count

    def add_text(self, text: str, kind: TextKind = "text") -> None:
        """Note a text that the user is about to enter. A clean-up only types in order to find or confirm."""
        if text.strip() and not self.is_cleaning_up:
            self.typed.append(Typed(text, kind, time.time()))
            self.unsent_texts.add(text)
            self.deletes = None

    def add_read(self, url: str) -> None:
        """Note a request with a safe method, which carries the text of a search."""
        self.unsent_texts -= {text for text in self.unsent_texts if has_words(unquote_plus(url), text)}

    def add_alert(self, alert: Alert) -> None:
        """Note an alert. A ticking status line displaces the oldest ones."""
        self.alerts = [*self.alerts[-_MAX_ENTRIES:], alert]

    def add_write(
        self, method: str, url: str, body: bytes | None, *, action: int, is_own: bool, is_upload: bool = False
    ) -> Write:
        """Note the start of a write. `is_upload` means that the browser withholds the body of a form with a file."""
        fields, content = _parse_body(_decompress(body or b"").decode("utf-8", "replace"))
        fields = {**dict(parse_qsl(urlsplit(url).query)), **fields}
        operation = (str(fields.get(name) or "")[:100] for name in _OPERATION_FIELDS)
        graphql = re.match(r"\s*(?:query|mutation)?[^{]{0,999}\{\s*\w+", str(fields.get("query", "")))
        endpoint = (url.partition("?")[0], *operation, graphql[0] if graphql else "")
        # Once a text has been sent, it is also in the URL of unrelated requests about the new page.
        candidates = {*self.unsent_texts}
        for earlier in self.writes:
            if (earlier.method, earlier.url) == (method, url) and earlier.failure:
                candidates |= earlier.texts
        texts = {text for text in candidates if is_upload or has_words(unquote_plus(url), text)}
        readings = (content, _decode_base64(content[:_MAX_KEPT_LENGTH])) if self.typed else ()
        texts |= {
            text
            for text in {typed.text for typed in self.typed}
            if any(has_words(reading, text) for reading in readings) and not self._was_there(endpoint, text)
        }
        write = Write(
            method, url, endpoint, content[:_MAX_KEPT_LENGTH], frozenset(texts), action, is_own, time.time(),
            None if is_upload else len(body or b""), is_cleanup=self.is_cleaning_up, deletes=self.deletes,
        )  # fmt: skip
        if len(self.writes) >= _MAX_ENTRIES:  # a page that polls must not displace the evidence
            self.writes.remove(min(self.writes, key=lambda old: bool(old.texts or old.failure)))
        self.writes.append(write)
        self.unsent_texts -= texts
        return write

    def _was_there(self, endpoint: tuple[str, ...], text: str) -> bool:
        """A text such as "1" may have been in the requests to an endpoint before anyone typed it."""
        return any(
            earlier.endpoint == endpoint and text not in earlier.texts and has_words(earlier.content, text)
            for earlier in self.writes
        )


def _decompress(body: bytes) -> bytes:
    with suppress(OSError, EOFError, zlib.error):
        return gzip.GzipFile(fileobj=BytesIO(body)).read(_MAX_SEARCHED_BYTES)
    return body[:_MAX_SEARCHED_BYTES]


def _decode_base64(content: str) -> str:
    texts: list[str] = []
    for run in _BASE64.findall(content):
        with suppress(binascii.Error, UnicodeDecodeError):
            texts.append(base64.urlsafe_b64decode(f"{run}==").decode())
    return "\n".join(texts)


def _parse_body(body: str) -> tuple[dict[str, object], str]:
    """Return the top-level fields of a body, and all its values as text.

    Keys are left out, or the text "Error" would match every report of an error.
    """
    with suppress(ValueError, RecursionError):
        document: object = json.loads(body)
        values = (value for _, value in walk_values(document) if not isinstance(value, dict | list | None))
        return mapping_or_empty(document), html.unescape("\n".join(map(str, values)))
    if _FORM.fullmatch(body) and not re.fullmatch(r"[\w-]+==?", body):  # Base64 may end with "="
        pairs = parse_qsl(body)
        return dict(pairs), html.unescape("\n".join(value for _, value in pairs))
    return {}, html.unescape(re.sub(r'(?m)^Content-Disposition: form-data; name="[^"]*"', "", body))
