"""Finds a short prefix or suffix (an "end") of a secret next to a redaction marker or an ellipsis.

Such an end remains if a text was truncated, or if a pattern replaced a part of the secret before the secret was known.
For example, `Xk9-fQ2…` reveals a part of `Xk9-fQ2m-7Lp4`. All short ends of each secret are stored, and the pieces of
text on both sides of each cut are looked up among them. A marker is replaced together with the end; an ellipsis stays.
`SecretForm` recognizes longer ends anywhere.
"""

import re
from collections.abc import Iterator
from functools import lru_cache
from typing import Literal, NamedTuple

from clusterspec.core.redaction.index import Occurrence
from clusterspec.core.redaction.readings import Reading, decode_escapes, make_key
from clusterspec.core.redaction.secret_forms import is_structured

_MAX_LENGTH = 15
_MIN_KEY_LENGTH = 7
"""An end with this many letters and digits is also recognized in groups and in another case."""
_CUT_ESCAPE = re.compile(r"(?:\\++\w{0,5}|&#?\w{0,7}|%\w?)\Z")
_CUT = re.compile(r"\[redacted[^\]\n]*+\]|\(not shown\)|\n\[\.\.\. [^\]\n]*+\]\n|… ?|\.\.\. ?")
"""A marker or an ellipsis. Each alternative begins with a literal, which lets the engine skip other text."""
_BESIDE_MARKER = re.compile(r"(?s).{4,}|.*(?:\w[^\w\s]|[^\w\s]\w).*")
"""An end that is unlikely to stand beside a marker by accident."""
_BESIDE_ELLIPSIS = re.compile(r"(?s)(?! ?[A-Z]?[a-z]+ ?\Z).{6,}")
"""Ordinary words stand beside an ellipsis too, so one word is not enough."""
_MAX_CACHED_BYTES = 256 * 1024

_End = tuple[Literal["prefix", "suffix"], str]


class _Entry(NamedTuple):
    number: int  # in insertion order
    secret_name: str


class RemainderIndex:
    """The prefixes and suffixes of secrets. Searching is safe while one thread adds secrets."""

    def __init__(self) -> None:
        self._ends: dict[_End, _Entry] = {}

    def __len__(self) -> int:
        return len(self._ends)

    def add(self, name: str, secret: str) -> None:
        """Add the ends of a secret."""
        value = decode_escapes(secret.strip())[-1].text
        if is_structured(value):
            return
        for spelling, shortest in ((value, 2), (make_key(value), _MIN_KEY_LENGTH)):
            for length in range(shortest, min(len(spelling), _MAX_LENGTH + 1)):
                self._ends.setdefault(("prefix", spelling[:length]), _Entry(len(self._ends), name))
                self._ends.setdefault(("suffix", spelling[-length:]), _Entry(len(self._ends), name))

    def find(self, reading: Reading) -> Iterator[Occurrence]:
        """Yield each remainder in the last reading of a text, together with the marker beside it."""
        for end, start, stop in _list_neighbours(reading.text):
            if end in self._ends:
                yield Occurrence(*reading.locate(start, stop), self._ends[end].secret_name)

    def occurs_in(self, content: bytes, first: int) -> bool:
        """Return whether the content has a remainder, skipping the `first` oldest ends."""
        if len(self) <= first:
            return False
        read = _read_neighbours_cached if len(content) < _MAX_CACHED_BYTES else _read_neighbours
        return any(self._ends[end].number >= first for end in read(content) if end in self._ends)


def _list_neighbours(text: str) -> Iterator[tuple[_End, int, int]]:
    """Yield each piece from a marker or ellipsis to a word boundary, with the start and stop of the span to replace."""
    for cut in _CUT.finditer(text):
        start, stop = cut.span()
        is_marker = cut[0].startswith(("[", "("))
        if not is_marker and text.endswith(" ", 0, start):
            start -= 1
        is_distinctive = (_BESIDE_MARKER if is_marker else _BESIDE_ELLIPSIS).fullmatch
        for left in range(max(start - _MAX_LENGTH, 0), start):
            if _is_boundary(text, left) and is_distinctive(piece := text[left:start]):
                for spelling in _list_spellings(piece, piece[0], _CUT_ESCAPE.sub("", piece)):
                    yield ("prefix", spelling), left, stop if is_marker else start
        for right in range(stop + 1, min(stop + _MAX_LENGTH, len(text)) + 1):
            if _is_boundary(text, right) and is_distinctive(piece := text[stop:right]):
                for spelling in _list_spellings(piece, piece[-1], piece):
                    yield ("suffix", spelling), start if is_marker else stop, right


def _list_spellings(piece: str, outermost: str, readable: str) -> list[str]:
    """Return a piece and the key of its readable part. A separator at the outer end is not part of a secret."""
    key = make_key(readable)
    return [piece, key] if len(key) >= _MIN_KEY_LENGTH and outermost.isalnum() else [piece]


def _is_boundary(text: str, position: int) -> bool:
    return not (0 < position < len(text) and text[position - 1 : position + 1].isalnum())


def _read_neighbours(content: bytes) -> frozenset[_End]:
    text = decode_escapes(content.decode(errors="ignore"))[-1].text
    return frozenset(end for end, _, _ in _list_neighbours(text))


_read_neighbours_cached = lru_cache(maxsize=1024)(_read_neighbours)
