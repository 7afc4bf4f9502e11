"""Notify listeners of the credentials in a request before it is sent.

The redactor listens, so that it can remove credentials that a response or error repeats, whether they came from an
exec plugin, an auth provider or a login.
"""

from __future__ import annotations

import re
from base64 import b64decode
from collections.abc import Callable, Iterator, Mapping
from http.cookies import CookieError, SimpleCookie
from urllib.parse import parse_qsl, unquote

from clusterspec.jsonobjects import parsed

Listener = Callable[[str, str], None]
"""Receives a secret's name and value."""
LISTENERS: list[Listener] = []
_HEADERS = re.compile(r"(?i)(proxy-)?authorization|x-[\w-]*(token|key)|private-token")
_FIELDS = re.compile(r"(?i)[\w-]*(assertion|csrf|key|password|secret|token|verifier)(_hint)?|code")
_SHORTEST = 8
_SHORTEST_COOKIE = 24
"""Shorter cookies are settings."""
_PLACE = re.compile(r"/|https?://")
"""Matches cookies that hold a return URL, which are not secrets."""
_LARGEST = 64 * 1024
"""Bytes; longer bodies are files, not logins."""


def announce(name: str, value: str) -> None:
    """Call all listeners."""
    for listener in tuple(LISTENERS):
        listener(name, value)


def announce_request(headers: Mapping[str, str | bytes], body: object) -> None:
    """Call all listeners with each credential of a request."""
    if LISTENERS:
        for name, value in (*_of_headers(headers), *_of_body(body)):
            if len(value) >= _SHORTEST:
                announce(name, value)


def _of_headers(headers: Mapping[str, str | bytes]) -> Iterator[tuple[str, str]]:
    for name, value in headers.items():
        text = value.decode("latin-1") if isinstance(value, bytes) else str(value)
        if name.lower() == "cookie":
            yield from _of_cookies(text)
        elif _HEADERS.fullmatch(name):
            kind, _, credential = text.rpartition(" ")
            yield f"the header {name}", _password(credential) if kind.lower() == "basic" else credential


def _password(credential: str) -> str:
    """Return the password in "USER:PASSWORD" in base64."""
    try:
        return b64decode(credential).decode(errors="replace").partition(":")[2]
    except ValueError:
        return credential


def _of_cookies(text: str) -> Iterator[tuple[str, str]]:
    try:
        cookies = SimpleCookie(text)
    except CookieError:
        return  # the redactor knows the form of a Cookie header
    for name, cookie in cookies.items():
        if len(cookie.value) >= _SHORTEST_COOKIE and not _PLACE.match(unquote(cookie.value)):
            yield f"the cookie {name}", cookie.value


def _of_body(body: object) -> Iterator[tuple[str, str]]:
    if isinstance(body, str):
        body = body.encode()
    if not isinstance(body, bytes) or len(body) > _LARGEST:
        return
    fields = parsed(body) or dict(parse_qsl(body.decode(errors="replace")))
    for name, value in fields.items():
        if isinstance(value, str) and _FIELDS.fullmatch(name):
            yield f"the field {name}", value
