"""Decode the body of a response, and find the text that a reader sees in it."""

import codecs
import json
import re
from collections.abc import Iterator
from contextlib import suppress

from clusterspec.probes.web.bodies import LimitExceeded, read_available
from clusterspec.probes.web.readings import (
    collapse_spaces,
    compose,
    decode_backslashes,
    decode_entities,
    extract_text,
    simplify_typography,
)
lazy from clusterspec.probes.web.http import Response

_WORD_CHARACTER = r"[0-9A-Za-z\u00c0-\u052f]"
"""Word boundaries apply only to Latin, Greek and Cyrillic, as Chinese and Japanese do not separate words."""
# A match starts a word or follows an escaped `\n` or `\t`. "not " must not precede it, nor `": false` follow it.
_WORD_START = rf"(?:(?<!{_WORD_CHARACTER})|(?<=\\[nt]))(?<!\b(?i:not)[ _-])"
_WORD_END = rf'(?!{_WORD_CHARACTER}|"\s*:\s*false\b)'
_COMMENT = re.compile(r"<!--(?:(?!<!--).)*?-->", re.DOTALL)
_NEGATION = re.compile(r"(?i)\b(not)(?:\s|</?(?:b|em|i|mark|span|strong)\b[^<>]*>){2,20}")
"""Markup must not hide the negation in `not <b>healthy</b>`."""
_HEADER_CHARSET = re.compile(r"""(?i)charset\s*=\s*["']?([\w:.-]+)""")
_DOCUMENT_CHARSET = re.compile(
    r"""(?i)<(?:meta\s[^<>]*?charset|\?xml\s[^<>]*?encoding)\s*=\s*["']?([\w:.-]+)"""
)
_SNIFFED_BYTES = 4096
_BROWSER_CODECS = {"ascii": "cp1252", "iso8859-1": "cp1252", "gb2312": "gb18030", "shift_jis": "cp932"}
"""Browsers decode these encodings as their supersets."""
_NOT_CHARSETS = frozenset({"idna", "punycode", "undefined", "unicode-escape", "raw-unicode-escape"})
_COMPRESSED_FORMATS = {
    b"\x1f\x8b": "gzip",
    b"PK\x03\x04": "ZIP",
    b"%PDF-": "PDF",
    b"\x28\xb5\x2f\xfd": "Zstandard",
    b"\xfd7zXZ\x00": "xz",
    b"7z\xbc\xaf": "7z",
    **{b"BZh%d1AY&SY" % level: "bzip2" for level in range(1, 10)},
}


def _list_declared_codecs(response: Response) -> Iterator[str]:
    """Yield the encodings that a response states, in a browser's order of precedence."""
    start = read_available(response)[:_SNIFFED_BYTES]
    if start.startswith((codecs.BOM_UTF8, codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE, codecs.BOM_UTF32_BE)):
        yield json.detect_encoding(start)
    in_header = _HEADER_CHARSET.search(response.headers.get("content-type", ""))
    in_document = _DOCUMENT_CHARSET.search(start.decode("latin-1")) if _is_markup(response) else None
    for declaration in filter(None, (in_header, in_document)):
        with suppress(LookupError):
            codec = codecs.lookup(declaration[1]).name
            # A declaration that was readable as ASCII is not in UTF-16.
            is_impossible = declaration is in_document and codec.startswith("utf-")
            if codec not in _NOT_CHARSETS and not is_impossible:
                b" ".decode(codec, "replace")  # Raises LookupError for a codec such as base64.
                yield codec


def _is_markup(response: Response) -> bool:
    return bool(re.search(r"html|xml", response.headers.get("content-type", "html").lower()))


def _is_json(response: Response) -> bool:
    content_type = response.headers.get("content-type")
    return (
        "json" in content_type.lower()
        if content_type
        else read_available(response).startswith((b"{", b"[", b'"'))
    )


def decode_body(response: Response) -> str:
    """Return the body, or the part that was read, in the encoding that a browser would choose."""
    body = read_available(response)
    codec = next(_list_declared_codecs(response), "utf-8")
    return body.decode(_BROWSER_CODECS.get(codec, codec), "replace")


def list_decodings(response: Response, wanted: str) -> Iterator[str]:
    """Yield the body, or the part that was read, in its declared encodings and as Unicode.

    Then raise CannotObserve if it is valid in none of them, and so could contain `wanted` in another one.
    """
    body = read_available(response)
    declared = [_BROWSER_CODECS.get(codec, codec) for codec in _list_declared_codecs(response)]
    candidates = dict.fromkeys((*declared, json.detect_encoding(body), "utf-8"))
    yield from (body.decode(codec, "replace") for codec in candidates)
    if any(_is_valid(body, codec) for codec in candidates):
        return
    yield body.decode("cp1252", "replace")  # A browser's default.
    if not wanted.isascii():
        raise LimitExceeded(because="its body is neither UTF-8 nor in an encoding that it declares")


def _is_valid(body: bytes, codec: str) -> bool:
    try:
        codecs.getincrementaldecoder(codec)().decode(body)  # Accepts a last character that was truncated.
    except UnicodeError:
        return False
    return True


def require_complete(response: Response) -> None:
    """Raise CannotObserve if only a part of the body was read, as accessing a truncated `body` does."""
    _ = response.body


def require_readable(response: Response) -> None:
    """Raise CannotObserve unless the whole text of the body can be searched."""
    for signature, name in _COMPRESSED_FORMATS.items():
        if response.body.startswith(signature):
            raise LimitExceeded(because=f"its body is a {name} file, whose compressed text is not searched")


def _list_displayed_texts(response: Response, source: str) -> Iterator[str]:
    """Yield the body as its format displays it. Escapes are decoded once: a reader sees `&amp;lt;` as `&lt;`."""
    if _is_markup(response):
        yield collapse_spaces(simplify_typography(extract_text(source)))
    if _is_json(response):
        yield simplify_typography(decode_backslashes(source))


def body_contains(response: Response, text: str) -> bool:
    """Return whether the source or the displayed text of a body has a text. The body may be truncated."""
    source, wanted = decode_body(response), simplify_typography(text)
    if compose(text) in compose(source):
        return True
    if not any(map(str.isalnum, wanted)):
        return False
    decoded = decode_entities(source) if _is_markup(response) else source
    return wanted in simplify_typography(decoded) or any(
        wanted in displayed for displayed in _list_displayed_texts(response, source)
    )


def body_has_words(response: Response, text: str) -> bool:
    """Return whether a body has a text as whole words. Raises CannotObserve if a truncated body lacks it.

    "healthy" does not match "unhealthy", "not healthy", `"healthy": false` or an HTML comment.
    """
    if not text:
        return True
    source = decode_body(response)
    if "<!--" not in text:
        source = _COMMENT.sub("", source)
    if "<" not in text and _is_markup(response):
        source = _NEGATION.sub(r"\1 ", source)
    # Simplifying would erase a text that consists only of invisible characters and spaces.
    simplify = simplify_typography if simplify_typography(text).strip() else str
    wanted = simplify(text)
    start = _WORD_START if re.match(_WORD_CHARACTER, wanted) else ""
    end = _WORD_END if re.match(_WORD_CHARACTER, wanted[-1]) else ""
    # The last word of a truncated body may continue.
    pattern = re.compile(start + re.escape(wanted) + end + (r"(?!\Z)" if response.truncation else ""))
    decoded = simplify(decode_entities(source))
    # In the source, the entity of `un&shy;healthy` would pass as the end of a word.
    if pattern.search(decoded if wanted in decoded else simplify(source)) or any(
        map(pattern.search, _list_displayed_texts(response, source))
    ):
        return True
    require_complete(response)
    return False
