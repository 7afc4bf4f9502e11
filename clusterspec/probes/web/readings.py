"""Compare texts regardless of their escapes, markup and typography.

A negative check ("the page does not contain `R&D`") must not pass merely because the page has `R&amp;D` or `R%26D`.
`has_reading`, `equals_reading` and `search_readings` therefore compare in two steps:

* `list_readings` yields the "readings" of the text: the text itself, and the result of each step that decodes escapes
  or removes markup.
* Each reading is compared as it is, and again after `fold` has normalized its white space and Unicode.

A positive check only uses `simplify_typography` and the one decoding that its format prescribes. The number of readings
is bounded, each takes linear time, and they are generated one at a time.
"""

import html
import io
import re
import sys
import unicodedata
from collections.abc import Callable, Iterator, Sequence
from contextlib import suppress

_Decoder = Callable[[str], str]

LOOKALIKES = {
    "'": "\u00b4\u02b9\u02bb\u02bc\u2018\u2019\u201a\u201b\u2032\u2039\u203a",
    '"': "\u00ab\u00bb\u201c\u201d\u201e\u201f\u2033",
    "-": "\u2010\u2011\u2012\u2013\u2014\u2015\u2212",
    " ": "\u00a0\u2000\u2001\u2002\u2003\u2004\u2005\u2006\u2007\u2008\u2009\u200a\u202f\u205f\u3000",
    "...": "\u2026",
    "ff": "\ufb00",
    "fi": "\ufb01",
    "fl": "\ufb02",
    "ffi": "\ufb03",
    "ffl": "\ufb04",
}
"""The typographic characters that a reader types as each ASCII text."""
INVISIBLE = (
    r"\u00ad\u034f\u061c\u115f\u1160\u17b4\u17b5\u180b-\u180f\u200b-\u200f\u202a-\u202e\u2060-\u206f\u3164"
    r"\ufe00-\ufe0f\ufeff\uffa0"
)
"""Unicode's default ignorable code points of the basic plane, for a character class in Python or JavaScript."""
_INVISIBLE = re.compile(rf"[{INVISIBLE}\U0001d173-\U0001d17a\U000e0000-\U000e0fff]+")
_CONTROL = re.compile(r"\x1b\[[0-9;?]*+[A-Za-z]|[\x00-\x08\x0e-\x1b\x7f]")
_IRREGULAR_SPACE = re.compile(r"\s(?:\s+|(?<! ))")
_MAX_COMBINING_MARKS = 30
"""The limit of Unicode's stream-safe format. Normalizing a longer sequence takes quadratic time."""
_MAX_NESTING = 4

_ENTITY = re.compile(r"&(?:#0*(\d{1,7})(?!\d)|#[xX][0-9a-fA-F]{1,32}|[a-zA-Z][a-zA-Z0-9]{1,31});?")
_BACKSLASH_ESCAPE = re.compile(
    r"\\(?:u(?P<utf16>[dD][89abAB]HH\\u[dD][c-fC-F]HH|HHHH)|(?:u\{(?P<braced>H{1,6})\}|U(?P<wide>H{8}))"
    r"|x(?P<bytes>HH(?:\\xHH){0,999})|(?P<octal>[0-3][0-7]{2}(?:\\[0-3][0-7]{2}){0,999})"
    r"|(?P<character>[nrtfv!-/:-@\[-`{-~]))".replace("H", "[0-9a-fA-F]")
)
_CONTROL_BY_LETTER = {"n": "\n", "r": "\r", "t": "\t", "f": "\f", "v": "\v"}
_PERCENT_ESCAPE = re.compile(r"%u([0-9a-fA-F]{4})|(?:%[0-9a-fA-F]{2}(?:%[89abAB][0-9a-fA-F]){0,3})")
_SOFT_LINE_BREAK = re.compile(r"=(?<!==)(?:\r?\n|(?:\\r)?\\n)(?=.)")
_QUOTED_BYTES = re.compile(r"=[0-9A-F]{2}(?:=[89AB][0-9A-F]){0,3}")
_QUOTED_PRINTABLE = re.compile(r"=(?:[C-F][0-9A-F]=[89AB][0-9A-F]|3D(?![0-9A-F]{2})|\?[\w-]{1,20}\?[Qq]\?)")
"""Evidence of quoted-printable. Without any, `id=41` is not an escape."""
_DOUBLED_QUOTE = re.compile(r"""(["'])(?:(?<![^\s:=,(\[{>].)\1(?![^\s,;:)\]}/<>\\&|+])|(\1))""")
"""An empty string, or else (the second group) a quote that is escaped by doubling."""
_UTF8_AS_LATIN1 = re.compile(r"[\xc2-\xdf][\x80-\xbf]|[\xe0-\xef][\x80-\xbf]{2}|[\xf0-\xf4][\x80-\xbf]{3}")
_TAG = re.compile(
    r"<(?:!\[CDATA\[|/?(?P<tag>[a-z][^\s/<>\"'@]*+)(?!@|//)"
    r"""(?:[^<>"']*+(?:(?:"[^"]*+"|'[^']*+')[^<>"']*+){0,99}|[^<>]*+)>)|\]\]>""",
    re.IGNORECASE,
)
_MARKUP = re.compile(
    rf"<(?:!--.*?(?:-->|\Z)|(script|style)(?=[\s>]).*?(?:</\1\s*>|\Z))|{_TAG.pattern}",
    re.DOTALL | re.IGNORECASE,
)
_BLOCK_TAG = re.compile(
    r"address|article|aside|blockquote|br|caption|d[dlt]|details|div|fieldset|fig\w+|footer|form|h[1-6r]|header"
    r"|legend|li|main|nav|[ou]l|option|p|pre|section|summary|table|t[dhr]|title"
)
_INLINE_TAG = re.compile(
    r"a|abbr|b|bdi|cite|code|em|font|i|kbd|mark|nobr|samp|small|span|strong|time|u|var|wbr"
)
_OTHER_TAG = re.compile(r"body|button|head|html|img|input|label|link|meta|su[bp]")
_PATTERN_TOKEN = re.compile(r"\[\^?\]?(?:\\.|[^\]\\])*\]|\\?([^\x00-\x1f!-\x7f])|\\.", re.DOTALL)
"""A character class, a literal space or non-ASCII character (the group), or another escape."""


def has_reading(text: str, wanted: str) -> bool:
    """Return whether any reading of a text contains `wanted`."""
    folded = _fold_wanted(wanted)
    return any(
        wanted in reading or (folded and folded in fold(reading)) for reading in list_readings(text, wanted)
    )


def equals_reading(text: str, wanted: str) -> bool:
    """Return whether any reading of a text equals `wanted`, apart from the white space around it."""
    if not wanted:  # A value such as `<none>` looks like markup without text, but is not empty.
        return not text
    folded = _fold_wanted(wanted).strip()
    return any(
        wanted == reading or (folded and folded == fold(reading).strip())
        for reading in list_readings(text, wanted)
    )


def search_readings(text: str, pattern: str) -> Iterator[re.Match[str]]:
    """Yield the first match of a regular expression in each reading of a text."""
    exact, folded = re.compile(pattern), _fold_pattern(pattern)
    for reading in list_readings(text, pattern):
        # Line breaks are kept, so that `error.*fatal` still needs both words on one line.
        match = exact.search(reading) or folded.search(fold(reading, "\n"))
        # `^$` must not match a reading from which markup such as `<none>` was removed.
        if match and (match.string or not text):
            yield match


def _substitute(pattern: re.Pattern[str], replace: Callable[[re.Match[str]], str], text: str) -> str:
    """Like `re.sub`, which keeps an object for every match and so can need 30 times the size of the text."""
    output, position = io.StringIO(), 0
    for match in pattern.finditer(text):
        output.write(text[position : match.start()] + replace(match))
        position = match.end()
    return output.getvalue() + text[position:] if position else text


def compose(text: str, *, compatibility: bool = False) -> str:
    """Return the Unicode form NFC, or NFKC with `compatibility`."""
    if text.isascii():
        return text
    marks = "".join(
        mark for mark in set(text) if unicodedata.combining(unicodedata.normalize("NFKD", mark)[0])
    )
    if marks:
        excess = re.compile(f"([{marks}]{{{_MAX_COMBINING_MARKS}}})(?=[{marks}])")
        # The combining grapheme joiner ends a sequence without changing its appearance.
        text = _substitute(excess, lambda match: f"{match[1]}\u034f", text)
    return unicodedata.normalize("NFKC" if compatibility else "NFC", text)


def simplify_typography(text: str) -> str:
    """Return a text as a reader would type it: without invisible characters, and with ASCII punctuation."""
    if text.isascii():
        return text
    text = _substitute(_INVISIBLE, lambda _: "", text)
    for typed, characters in LOOKALIKES.items():
        for character in characters:
            text = text.replace(character, typed)
    return compose(text)


def collapse_spaces(text: str, line_break: str = " ") -> str:
    """Replace each run of white space with one space, or with `line_break` if it has a line break."""
    return _substitute(_IRREGULAR_SPACE, lambda match: line_break if "\n" in match[0] else " ", text)


def fold(text: str, line_break: str = " ") -> str:
    """Return the form in which a negative check compares. It equates too much for a positive one, such as ² and 2."""
    text = simplify_typography(_substitute(_CONTROL, lambda _: "", text))
    # Compatibility characters can decompose into typographic ones.
    return collapse_spaces(simplify_typography(compose(text, compatibility=True)), line_break)


def decode_entities(text: str) -> str:
    """Decode the character references of HTML and XML once."""
    # Leading zeros are dropped, because Python refuses to parse a number with thousands of digits.
    return _substitute(_ENTITY, lambda match: html.unescape(f"&#{match[1]};" if match[1] else match[0]), text)


def decode_backslashes(text: str) -> str:
    """Decode the escapes of JSON, JavaScript and similar string literals once."""
    return _substitute(_BACKSLASH_ESCAPE, _decode_backslash, text)


def _decode_backslash(match: re.Match[str]) -> str:
    if character := match["character"]:
        return _CONTROL_BY_LETTER.get(character, character)
    if match["utf16"]:
        return bytes.fromhex(match["utf16"].replace("\\u", "")).decode("utf-16-be", "replace")
    if match["bytes"]:
        return _decode_bytes(bytes.fromhex(match["bytes"].replace("\\x", "")))
    if match["octal"]:
        return _decode_bytes(bytes(int(digits, 8) for digits in match["octal"].split("\\")))
    code_point = int(match["braced"] or match["wide"], 16)
    return chr(code_point) if code_point <= sys.maxunicode else match[0]


def _decode_bytes(data: bytes) -> str:
    try:
        return data.decode()
    except UnicodeDecodeError:
        return data.decode("cp1252", "replace")


def _decode_percent(text: str) -> str:
    def decode(match: re.Match[str]) -> str:
        return chr(int(match[1], 16)) if match[1] else _decode_bytes(bytes.fromhex(match[0].replace("%", "")))

    return _substitute(_PERCENT_ESCAPE, decode, text)


def _decode_quoted_printable(text: str) -> str:
    text = _substitute(_SOFT_LINE_BREAK, lambda _: "", text)
    if not (_QUOTED_PRINTABLE.search(text) or "quoted-printable" in text):
        return text
    return _substitute(
        _QUOTED_BYTES, lambda match: _decode_bytes(bytes.fromhex(match[0].replace("=", ""))), text
    )


def _decode_doubled_quotes(text: str) -> str:
    """Decode the quotes inside a string of CSV, SQL or YAML."""
    return _substitute(_DOUBLED_QUOTE, lambda match: match[2] or match[0], text)


def decode_utf8(text: str) -> str:
    """Decode UTF-8 that was read as Latin-1, as every HTTP header is."""
    return _substitute(_UTF8_AS_LATIN1, lambda match: _decode_bytes(match[0].encode("latin-1")), text)


def _remove_markup(text: str, separates: Callable[[str], object], markup: re.Pattern[str] = _MARKUP) -> str:
    """Return the text of HTML or XML. A tag becomes a space if `separates` is true for its name."""
    return decode_entities(
        _substitute(
            markup, lambda match: " " if match["tag"] and separates(match["tag"].lower()) else "", text
        )
    )


def extract_text(markup: str) -> str:
    """Return the text of HTML or XML for a positive check. Only tags that format text can be inside a word."""
    return _remove_markup(markup, lambda tag: not _INLINE_TAG.fullmatch(tag))


def _is_evidence_of_markup(match: re.Match[str]) -> bool:
    """Return whether a match is more than a word in angle brackets, as in `List<String>`."""
    if not match["tag"] or match[0].startswith("</") or match[0].endswith("/>"):
        return True
    return any(names.fullmatch(match["tag"].lower()) for names in (_BLOCK_TAG, _INLINE_TAG, _OTHER_TAG))


def _list_markup_readings(text: str) -> Iterator[str]:
    if any(map(_is_evidence_of_markup, _MARKUP.finditer(text))):
        yield _remove_markup(text, _BLOCK_TAG.fullmatch)
        # A script may contain markup that it displays later, and styles decide whether a tag separates words.
        yield _remove_markup(text, _BLOCK_TAG.fullmatch, _TAG)
        yield _remove_markup(text, bool, _TAG)


_DECODERS = (decode_utf8, decode_backslashes, _decode_percent, decode_entities)


def _decode_repeatedly(text: str, decoders: Sequence[_Decoder]) -> Iterator[str]:
    """Yield the text after each step, since the wanted text may itself look like an escape."""
    yield text
    for _ in range(_MAX_NESTING):
        previous = text
        # A decoded `%22` or `&gt;` can break a tag, so markup is also removed before each round.
        yield from _list_markup_readings(text)
        for decode in decoders:
            if (decoded := decode(text)) != text:
                yield (text := decoded)
        if text == previous:
            return


def _has_letters(pattern: str) -> bool:
    """Return whether a pattern has words. One for white space alone must not find the plus signs of base64."""
    return any(map(str.isalpha, re.sub(r"\\[sAZ]", "", pattern)))


def list_readings(text: str, wanted: str) -> Iterator[str]:
    """Yield the readings of a text that could contain `wanted`. They are not folded yet."""
    for source in dict.fromkeys((text, _decode_quoted_printable(text))):
        yield from _list_unescaped_readings(source, wanted)


def _list_unescaped_readings(text: str, wanted: str) -> Iterator[str]:
    """Decode with all relevant decoders, then again with only those that leave `wanted` unchanged (`harmless`)."""
    has_quotes = not {"'", '"'}.isdisjoint(fold(wanted))
    relevant = (*_DECODERS, _decode_doubled_quotes) if has_quotes else _DECODERS
    # In `C:\new &amp; old`, decoding the backslash would destroy the wanted text before its entity is decoded.
    harmless = tuple(decode for decode in relevant if decode(wanted) == wanted)
    has_words = " " in fold(wanted).strip() or ("\\s" in wanted and _has_letters(wanted))
    for decoders in dict.fromkeys((relevant, harmless)):
        for reading in _decode_repeatedly(text, decoders):
            yield reading
            # A form encodes a space as a plus sign.
            if has_words and "+" in reading:
                yield reading.replace("+", " ")
    if has_words and "+" in wanted:
        yield _decode_percent(text.replace("+", " "))


def _fold_wanted(wanted: str) -> str:
    """Fold a text to search for. Return "" if the check is about the typographic characters themselves."""
    folded = fold(wanted)
    is_typography = folded != wanted and folded.isascii() and not any(map(str.isalnum, folded))
    return "" if is_typography or folded.isspace() else folded


def _fold_pattern(pattern: str) -> re.Pattern[str]:
    def fold_token(token: re.Match[str]) -> str:
        if not token[1]:
            return token[0]
        folded = fold(token[1])
        return r"\s" if folded == " " else f"(?:{re.escape(folded)})"

    exact = re.compile(pattern)
    if not any(map(str.isalnum, pattern)) or exact.flags & re.VERBOSE:
        return exact
    with suppress(re.error):  # A look-behind must keep its width.
        return re.compile(_PATTERN_TOKEN.sub(fold_token, compose(pattern)))
    return exact


def decode_fully(text: str) -> str:
    """Return the folded text with all escapes decoded, for comparisons that can use only one reading."""
    decoded = _decode_quoted_printable(text)
    for _ in range(_MAX_NESTING):
        previous = decoded
        for decode in (*_DECODERS, _decode_doubled_quotes):
            decoded = decode(decoded)
        if decoded == previous:
            break
    return _fold_wanted(decoded) or text
