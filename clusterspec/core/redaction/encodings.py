"""Generates and decodes the encodings in which a secret can appear in output."""

import base64
import html
import json
import re
from collections.abc import Iterator
from functools import lru_cache
from urllib.parse import quote, quote_plus, unquote, unquote_to_bytes

from clusterspec.core import text as words

MIN_FRAGMENT_LENGTH = 8
"""Minimum length of a base64 fragment to search for. Shorter fragments would match by accident."""
_BASE64_RUN = re.compile(rb"[A-Za-z0-9+/_-]{12,}")
_ESCAPED = re.compile(rb"\\u([0-9A-Fa-f]{4})|\\x([0-9A-Fa-f]{2})|\\([\"'\\/nrt])")
_ENTITY = re.compile(rb"&(?:#\d{1,7}|#[xX][0-9A-Fa-f]{1,6}|[A-Za-z]{2,8});")
_CONTROL_ESCAPES = {b"n": b"\n", b"r": b"\r", b"t": b"\t"}
_MAX_DECODING_DEPTH = 3
_CACHED_SIZES = range(512, 256 * 1024)
"""Size range of a scenario record in bytes. Records are rescanned for each new secret, so decoding is cached."""
_MIN_SESSION_ID_LENGTH = 16
_SESSION = re.compile(r'"(?:jti|sid|session\w*|state_checker|\w*token)"\s*:\s*"([^"]{16,})"')
"""Matches the token claims that identify a session."""
_URLSAFE_TO_STANDARD_BASE64 = bytes.maketrans(b"-_", b"+/")


def list_escaped_forms(value: str) -> Iterator[str]:
    """Yield the value, raw and cleaned, as it appears in JSON, Python literals, HTML, XML and URLs."""
    for plain in {value, words.sanitize_text(value)}:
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
        for quoted in (
            quote(encoded),
            quote(encoded, safe=""),
            quote_plus(encoded),
            quote(encoded, safe="!*'()~"),
        ):
            yield quoted
            yield re.sub("%[0-9A-F]{2}", lambda match: match[0].lower(), quoted)
            yield quote(quoted, safe="")


def base64_forms(raw: bytes) -> Iterator[str]:
    """Yield the base64 forms of a value, alone or inside a longer one (``user:password``), in both alphabets."""
    for padding in range(3):
        encoded = base64.b64encode(b"\0" * padding + raw).decode("ascii").rstrip("=")
        # The characters at both ends also depend on the neighbours of the value.
        start = (0, 2, 3)[padding]
        inner = encoded[start : len(encoded) if (padding + len(raw)) % 3 == 0 else -1]
        if len(inner) >= MIN_FRAGMENT_LENGTH:
            yield inner
            yield inner.replace("+", "-").replace("/", "_")
            yield quote(inner, safe="")


def extract_embedded_secrets(value: str) -> Iterator[str]:
    """Yield the secrets encoded inside a cookie value.

    For example, Keycloak's AUTH_SESSION_ID is "SESSION.SIGNATURE" in base64, followed by ".NODE".
    """
    plain = unquote(value).strip('"')
    if plain != value:
        yield plain
    for run in plain.split("."):
        letters = run.encode("utf-8", "replace").translate(_URLSAFE_TO_STANDARD_BASE64).rstrip(b"=")
        try:
            text = base64.b64decode(letters + b"=" * (-len(letters) % 4), validate=True).decode("ascii")
        except ValueError:
            continue
        if not text.isprintable():
            continue
        if text.startswith("{"):
            yield from _SESSION.findall(text)
        else:
            yield from (
                candidate
                for candidate in (text, *text.split("."))
                if len(candidate) >= _MIN_SESSION_ID_LENGTH
            )


def decode_nested(content: bytes, *, recurs: bool = True) -> bytes:
    """Return the content together with everything decoded from its nested URL, HTML, JSON and base64 encodings.

    `recurs` means that the same content may be decoded again, so the result is worth caching.
    """
    return (_join_layers_cached if recurs and len(content) in _CACHED_SIZES else _join_layers)(content)


def _join_layers(content: bytes) -> bytes:
    return b"\0".join(_decode_layers(content))


_join_layers_cached = lru_cache(maxsize=1024)(_join_layers)


def _decode_layers(content: bytes) -> Iterator[bytes]:
    layer = [content]
    for _ in range(_MAX_DECODING_DEPTH):
        yield from layer
        next_layer: list[bytes] = []
        for part in layer:
            plain = _unescape_all(part)
            if plain != part:
                yield plain
            if runs := {run for variant in {part, plain} for run in _BASE64_RUN.findall(variant)}:
                next_layer.append(b"\0".join(_decode_base64_runs(runs)))
        layer = next_layer
    yield from layer


def _unescape_all(content: bytes) -> bytes:
    for _ in range(_MAX_DECODING_DEPTH):
        before = content
        if b"%" in content:
            content = unquote_to_bytes(content)
        if b"&" in content:
            content = _ENTITY.sub(_decode_entity, content)
        if b"\\" in content:
            content = _ESCAPED.sub(_decode_escape, content)
        if content == before:
            break
    return content


def _decode_escape(match: re.Match[bytes]) -> bytes:
    if code := match[1] or match[2]:
        return chr(int(code, 16)).encode("utf-8", "surrogatepass")
    return _CONTROL_ESCAPES.get(match[3], match[3])


def _decode_entity(match: re.Match[bytes]) -> bytes:
    return html.unescape(match[0].decode("ascii")).encode("utf-8", "surrogatepass")


def _decode_base64_runs(runs: set[bytes]) -> Iterator[bytes]:
    """Decode each run of base64 characters at all four possible alignments."""
    for run in sorted(runs):
        letters = run.translate(_URLSAFE_TO_STANDARD_BASE64)
        for offset in range(4):
            aligned = letters[offset:]
            # An incomplete last group still holds some bytes.
            rest = len(aligned) % 4
            aligned = aligned[:-1] if rest == 1 else aligned + b"=" * (-len(aligned) % 4)
            yield base64.b64decode(aligned)
