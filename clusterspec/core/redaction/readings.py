"""Decodes the escapes in a text, and maps positions in the result back to the text.

A "reading" is a text after some rounds of decoding. The "key" of a text is its letters and digits in lower case,
which grouping, wrapping, quoting and a change of case leave unchanged.
"""

import html
import re
import string
from array import array
from bisect import bisect_right
from collections.abc import Callable
from functools import cached_property, lru_cache
from html.entities import html5
from itertools import compress, count

_MAX_ROUNDS = 8
_BARE_ENTITIES = "|".join(
    name for name, text in html5.items() if not name.endswith(";") and (text.isalpha() or text in '&<>"\xa0')
)
"""Names that browsers also decode without a semicolon. Other entity names can begin words, as in `&region=`."""
# There is no rule for `\\` or `\"`: the search skips backslashes. So no two rules overlap, and a secret that itself
# looks escaped has the same last reading as its escaped forms. The leading set lets the engine skip other text.
_ESCAPE = re.compile(
    r"[\\%&\xc2-\xf4\ud800-\udbff](?:"
    r"(?<=\\)\\{0,15}+(?:[nrt]|x[0-9A-Fa-f]{2}|u[0-9A-Fa-f]{4}|U00[0-9A-Fa-f]{6}|u\\*+\{[0-9A-Fa-f]{1,6}\\*+\}"
    r"|[0-3][0-7]{2})"
    r"|(?<=%)(?:[0-9A-Fa-f]{2}|u[0-9A-Fa-f]{4})"
    r"|(?<=&)(?:\\*+#(?:[0-9]{1,7}|[xX][0-9A-Fa-f]{1,6})|[A-Za-z][A-Za-z0-9]{1,31})\\*+;"
    rf"|(?<=&)(?:#(?:[0-9]{{1,7}}|[xX][0-9A-Fa-f]{{1,6}})|{_BARE_ENTITIES})"
    # The bytes of a UTF-8 character and the halves of a surrogate pair, which an earlier round decoded one by one.
    r"|(?<=[\xc2-\xdf])\\*+[\x80-\xbf]|(?<=[\xe0-\xef])(?:\\*+[\x80-\xbf]){2}|(?<=[\xf0-\xf4])(?:\\*+[\x80-\xbf]){3}"
    r"|(?<=[\ud800-\udbff])\\*+[\udc00-\udfff])"
)
_MARKUP = re.compile(r"<[/!A-Za-z][^<>]*+>|\nE (?=  )")
"""HTML tags and comments, and the prefix of pytest's error lines."""
_CONTROL_CHARACTERS = {"n": "\n", "r": "\r", "t": "\t"}
_LOWER_CASE = bytes.maketrans(string.ascii_uppercase.encode(), string.ascii_lowercase.encode())
_ASCII_SEPARATORS = bytes(code for code in range(128) if not chr(code).isalnum())
_NON_ASCII = re.compile(r"[^\0-\x7f]")


class Reading:
    """A text, and the substitution that produced it from its `source`."""

    def __init__(
        self,
        text: str,
        source: Reading | None = None,
        pattern: re.Pattern[str] = _ESCAPE,
        decode: Callable[[str], str] = str,
    ) -> None:
        self.text = text
        self._source, self._pattern, self._decode = source, pattern, decode

    @cached_property
    def key(self) -> str:
        """The key of the text."""
        return make_key(self.text)

    @cached_property
    def positions(self) -> array[int]:
        """For each character of the key, its position in the text."""
        return array("L", compress(count(), map(str.isalnum, self.text)))

    @cached_property
    def backwards(self) -> Reading:
        """The reversed text, in which a search for prefixes finds suffixes."""
        return Reading(self.text[::-1])

    def substitute(self, pattern: re.Pattern[str], decode: Callable[[str], str]) -> Reading:
        """Return the reading in which each match of the pattern is decoded."""
        return Reading(pattern.sub(lambda match: decode(match[0]), self.text), self, pattern, decode)

    def locate(self, start: int, end: int) -> tuple[int, int]:
        """Return the span of the original text that a non-empty span of this reading was decoded from."""
        if self._source is None:
            return start, end
        return self._source.locate(self._locate_character(start)[0], self._locate_character(end - 1)[1])

    def _locate_character(self, position: int) -> tuple[int, int]:
        starts, edits = self._edits
        end, source_start, source_end = edits[bisect_right(starts, position) - 1]
        if position < end:  # inside a replacement, which stands for its whole escape
            return source_start, source_end
        return source_end + position - end, source_end + position - end + 1

    @cached_property
    def _edits(self) -> tuple[list[int], list[tuple[int, int, int]]]:
        """Two parallel lists of the replacements: the start in this text, and (end, source start, source end)."""
        starts, edits = [0], [(0, 0, 0)]
        for match in self._pattern.finditer((self._source or self).text):
            end, _, source_end = edits[-1]
            starts.append(end + match.start() - source_end)
            edits.append((starts[-1] + len(self._decode(match[0])), *match.span()))
        return starts, edits


def decode_escapes(text: str) -> list[Reading]:
    """Return the text, followed by its reading after each round of decoding."""
    readings = [Reading(text)]
    for _ in range(_MAX_ROUNDS):
        decoded = readings[-1].substitute(_ESCAPE, _decode_escape)
        if decoded.text == readings[-1].text:
            break
        readings.append(decoded)
    return readings


def list_readings(text: str) -> list[Reading]:
    """Return the readings of `decode_escapes`, and the last one without markup."""
    return add_reading_without_markup(decode_escapes(text))


def add_reading_without_markup(readings: list[Reading]) -> list[Reading]:
    """Return the readings, followed by the last one without markup if it has any."""
    if _MARKUP.search(readings[-1].text):
        return [*readings, readings[-1].substitute(_MARKUP, lambda _: "")]
    return readings


def blank_escaped_separators(text: str) -> str:
    """Replace each escape that stands for neither a letter nor a digit with as many spaces."""
    return _ESCAPE.sub(
        lambda match: match[0] if _decode_escape(match[0]).isalnum() else " " * len(match[0]), text
    )


def make_key(text: str) -> str:
    """Return the key of a text, with one character for each letter or digit."""
    # Translating bytes is many times faster than translating a string that is not ASCII.
    key = text.encode("utf-8", "ignore").translate(_LOWER_CASE, _ASCII_SEPARATORS).decode()
    if key.isascii():
        return key
    return _NON_ASCII.sub(lambda match: match[0].casefold()[0] if match[0].isalnum() else "", key)


@lru_cache(maxsize=4096)
def _decode_escape(escape: str) -> str:
    body = escape[1:].replace("\\", "")
    try:
        if escape[0] == "&":
            decoded = _decode_entity(body)
            return escape if decoded == f"&{body}" else decoded
        if escape[0] == "%":
            return chr(int(body.removeprefix("u"), 16))
        if escape[0] == "\\":
            return _CONTROL_CHARACTERS.get(body) or chr(
                int(body, 8) if body.isdigit() else int(body[1:].strip("{}"), 16)
            )
        if escape[0] >= "\ud800":
            return (escape[0] + body).encode("utf-16", "surrogatepass").decode("utf-16")
        return (escape[0] + body).encode("latin-1").decode()
    except ValueError:  # there is no such character
        return escape


def _decode_entity(body: str) -> str:
    if body.startswith(("#x", "#X")):
        return chr(int(body[2:].rstrip(";"), 16))
    return chr(int(body[1:].rstrip(";"))) if body.startswith("#") else html.unescape(f"&{body}")
