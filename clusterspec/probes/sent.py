"""Notify listeners of the credentials in a request before it is sent.

The redactor listens, so that it can remove credentials that a response or error repeats, whether they came from an
exec plugin, an auth provider or a login.
"""

import re
from base64 import b64decode
from collections.abc import Callable, Iterator, Mapping
from http.cookies import CookieError, SimpleCookie
from urllib.parse import parse_qsl, unquote

from clusterspec.core.jsonobjects import parse_json_object
from clusterspec.core.redaction import names

Listener = Callable[[str, str], None]
"""Receives a secret's name and value."""
LISTENERS: list[Listener] = []
_MIN_SECRET_LENGTH = 8
_MIN_COOKIE_LENGTH = 24
"""Shorter cookie values are assumed to be preferences rather than session tokens."""
_RETURN_URL = re.compile(r"/|https?://")
"""Matches cookies that hold a return URL, which are not secrets."""
_MAX_BODY_BYTES = 64 * 1024
"""Larger request bodies are assumed to be file uploads and are not searched for credentials."""


def announce_secret(name: str, value: str) -> None:
    """Pass a secret's name and value to every listener."""
    for listener in tuple(LISTENERS):
        listener(name, value)


def announce_request(headers: Mapping[str, str | bytes], body: object) -> None:
    """Call all listeners with each credential of a request."""
    if LISTENERS:
        for name, value in (*_find_header_secrets(headers), *_find_body_secrets(body)):
            if len(value) >= _MIN_SECRET_LENGTH:
                announce_secret(name, value)


def _find_header_secrets(headers: Mapping[str, str | bytes]) -> Iterator[tuple[str, str]]:
    for name, value in headers.items():
        text = value.decode("latin-1") if isinstance(value, bytes) else str(value)
        if name.lower() == "cookie":
            yield from _find_cookie_secrets(text)
        elif names.is_secret(name):
            kind, _, credential = text.rpartition(" ")
            yield (
                f"the header {name}",
                _decode_basic_password(credential) if kind.lower() == "basic" else credential,
            )


def _decode_basic_password(credential: str) -> str:
    """Return the password in "USER:PASSWORD" in base64."""
    try:
        return b64decode(credential).decode(errors="replace").partition(":")[2]
    except ValueError:
        return credential


def _find_cookie_secrets(text: str) -> Iterator[tuple[str, str]]:
    try:
        cookies = SimpleCookie(text)
    except CookieError:
        return  # the redactor knows the form of a Cookie header
    for name, cookie in cookies.items():
        if len(cookie.value) >= _MIN_COOKIE_LENGTH and not _RETURN_URL.match(unquote(cookie.value)):
            yield f"the cookie {name}", cookie.value


def _find_body_secrets(body: object) -> Iterator[tuple[str, str]]:
    if isinstance(body, str):
        body = body.encode()
    if not isinstance(body, bytes) or len(body) > _MAX_BODY_BYTES:
        return
    fields = parse_json_object(body) or dict(parse_qsl(body.decode(errors="replace")))
    for name, value in fields.items():
        if isinstance(value, str) and names.is_secret_parameter(name):
            yield f"the field {name}", value
