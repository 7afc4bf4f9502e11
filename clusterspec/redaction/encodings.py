"""Generates and decodes the encodings in which a secret can appear in output."""

from __future__ import annotations

import base64
import html
import json
import re
from collections.abc import Iterator
from functools import lru_cache
from urllib.parse import quote, quote_plus, unquote, unquote_to_bytes

from clusterspec import text as words

SHORTEST = 8
"""Minimum length of a base64 fragment to search for. Shorter fragments would match by accident."""
_RUN = re.compile(rb"[A-Za-z0-9+/_-]{12,}")
_ESCAPED = re.compile(rb"\\u([0-9A-Fa-f]{4})|\\x([0-9A-Fa-f]{2})|\\([\"'\\/nrt])")
_ENTITY = re.compile(rb"&(?:#\d{1,7}|#[xX][0-9A-Fa-f]{1,6}|[A-Za-z]{2,8});")
_PLAIN = {b"n": b"\n", b"r": b"\r", b"t": b"\t"}
_DEPTH = 3
_RECORDS = range(512, 256 * 1024)
"""Size range of a scenario record in bytes. Records are rescanned for each new secret, so decoding is cached."""
_SESSION_LENGTH = 16
_SESSION = re.compile(r'"(?:jti|sid|session\w*|state_checker|\w*token)"\s*:\s*"([^"]{16,})"')
"""Matches the token claims that identify a session."""
_TO_STANDARD = bytes.maketrans(b"-_", b"+/")


def forms(value: str) -> Iterator[str]:
    """Yield the value, raw and cleaned, as it appears in JSON, Python literals, HTML, XML and URLs."""
    for plain in {value, words.clean(value)}:
        yield plain
        yield json.dumps(plain)[1:-1]
        yield json.dumps(plain, ensure_ascii=False)[1:-1]
        yield json.dumps(json.dumps(plain))[3:-3]
        yield json.dumps(plain)[1:-1].replace("/", "\\/")
        # As Go's encoding/json does
        yield json.dumps(plain)[1:-1].replace("<", "\\u003c").replace(">", "\\u003e").replace("&", "\\u0026")
        yield repr(plain)[1:-1]
        yield html.escape(plain)
        yield html.escape(plain, quote=False)
        yield plain.replace("&", "&amp;").replace("<", "&lt;").replace(">", "&gt;").replace('"', "&quot;")
        yield html.escape(plain).replace("&quot;", "&#34;").replace("&#x27;", "&#39;")  # as markupsafe does
        encoded = plain.encode("utf-8", "surrogatepass")
        for once in (
            quote(encoded),
            quote(encoded, safe=""),
            quote_plus(encoded),
            quote(encoded, safe="!*'()~"),
        ):
            yield once
            yield re.sub("%[0-9A-F]{2}", lambda found: found[0].lower(), once)
            yield quote(once, safe="")


def base64_forms(raw: bytes) -> Iterator[str]:
    """Yield the base64 forms of a value, alone or inside a longer one (``user:password``), in both alphabets."""
    for padding in range(3):
        encoded = base64.b64encode(b"\0" * padding + raw).decode("ascii").rstrip("=")
        # The characters at both ends also depend on the neighbours of the value.
        start = (0, 2, 3)[padding]
        inner = encoded[start : len(encoded) if (padding + len(raw)) % 3 == 0 else -1]
        if len(inner) >= SHORTEST:
            yield inner
            yield inner.replace("+", "-").replace("/", "_")
            yield quote(inner, safe="")


def meanings(value: str) -> Iterator[str]:
    """Yield the secrets encoded inside a cookie value.

    For example, Keycloak's AUTH_SESSION_ID is "SESSION.SIGNATURE" in base64, followed by ".NODE".
    """
    plain = unquote(value).strip('"')
    if plain != value:
        yield plain
    for run in plain.split("."):
        letters = run.encode("utf-8", "replace").translate(_TO_STANDARD).rstrip(b"=")
        try:
            text = base64.b64decode(letters + b"=" * (-len(letters) % 4), validate=True).decode("ascii")
        except ValueError:
            continue
        if not text.isprintable():
            continue
        if text.startswith("{"):
            yield from _SESSION.findall(text)
        else:
            yield from (each for each in (text, *text.split(".")) if len(each) >= _SESSION_LENGTH)


def decoded(content: bytes, *, recurs: bool = True) -> bytes:
    """Return the content together with everything decoded from its nested URL, HTML, JSON and base64 encodings."""
    return (_remembered if recurs and len(content) in _RECORDS else _joined)(content)


def _joined(content: bytes) -> bytes:
    return b"\0".join(_layers(content))


_remembered = lru_cache(maxsize=1024)(_joined)


def _layers(content: bytes) -> Iterator[bytes]:
    layer = [content]
    for _ in range(_DEPTH):
        yield from layer
        following: list[bytes] = []
        for part in layer:
            plain = _unescaped(part)
            if plain != part:
                yield plain
            if runs := {run for each in {part, plain} for run in _RUN.findall(each)}:
                following.append(b"\0".join(_of_base64(runs)))
        layer = following
    yield from layer


def _unescaped(content: bytes) -> bytes:
    for _ in range(_DEPTH):
        before = content
        if b"%" in content:
            content = unquote_to_bytes(content)
        if b"&" in content:
            content = _ENTITY.sub(_character, content)
        if b"\\" in content:
            content = _ESCAPED.sub(_unescape, content)
        if content == before:
            break
    return content


def _unescape(found: re.Match[bytes]) -> bytes:
    if code := found[1] or found[2]:
        return chr(int(code, 16)).encode("utf-8", "surrogatepass")
    return _PLAIN.get(found[3], found[3])


def _character(found: re.Match[bytes]) -> bytes:
    return html.unescape(found[0].decode("ascii")).encode("utf-8", "surrogatepass")


def _of_base64(runs: set[bytes]) -> Iterator[bytes]:
    """Decode each run of base64 characters at all four possible alignments."""
    for run in sorted(runs):
        letters = run.translate(_TO_STANDARD)
        for begin in range(4):
            whole = letters[begin:]
            # An incomplete last group still holds some bytes.
            rest = len(whole) % 4
            whole = whole[:-1] if rest == 1 else whole + b"=" * (-len(whole) % 4)
            yield base64.b64decode(whole)
