"""The one rule for what a saved form of a page hides: its quoted text, its accessibility tree and its screenshots.

Hidden are the run's known secrets, text with the shape of a credential, words that may be tokens, and the values of
secret fields.
"""

import re
from collections.abc import Callable, Iterable, Iterator, Sequence
from contextlib import suppress
from typing import NamedTuple

lazy from playwright.sync_api import Frame, Page

from clusterspec.core.redaction import excerpts, names
from clusterspec.core.redaction.shapes import redact_patterns
from clusterspec.core.text import sanitize_text
from clusterspec.probes.browser.dom import build_script
from clusterspec.probes.browser.errors import BrowserError
from clusterspec.probes.browser.page_text import list_loaded_frames
from clusterspec.probes.browser.urls import UNIQUE_VALUE

_MARKER = "(not shown)"
_ANY_MARKER = re.compile(r"(?:\[redacted[^\]\n]*\]|\(not shown\))+")
_MIN_DISTINCT_LENGTH, _MIN_DISTINCT_CHARACTERS = 8, 3
_READ_FIELDS_SCRIPT = build_script("""() => listRoots()
    .flatMap(root => [...root.querySelectorAll("input, textarea, [contenteditable]")])
    .filter(takesText).map(describeField).filter(([value]) => value)""")


class Field(NamedTuple):
    """An input field, as the script `describeField` returns it.

    Attributes:
        names: Its labels, its placeholder, and attributes such as `name`.
        is_marked: Whether its type says that it holds a secret, or a step has entered one.

    """

    value: str
    names: Sequence[str]
    is_marked: bool

    @property
    def is_secret(self) -> bool:
        """Whether the field is meant for a secret."""
        return self.is_marked or any(map(names.is_secret, self.names))


def list_secret_values(frame: Frame) -> list[str]:
    """Return the values of a frame's secret fields."""
    return [field.value for field in _read_fields(frame) if field.is_secret]


def list_credentials(page: Page) -> Iterator[tuple[str, str]]:
    """Yield the name and value of each field that is so clearly a credential that the whole run can redact it."""
    for frame in list_loaded_frames(page):
        with suppress(BrowserError):  # the frame is navigating
            for value, field_names, is_marked in _read_fields(frame):
                is_named = any(names.is_credential(name, anywhere=True) for name in field_names)
                # A row of asterisks only stands for a stored password.
                is_distinct = len(value) >= _MIN_DISTINCT_LENGTH and len({*value}) >= _MIN_DISTINCT_CHARACTERS
                if (is_marked or is_named) and is_distinct and not UNIQUE_VALUE.search(value):
                    yield "the value of a secret field", value


def _read_fields(frame: Frame) -> list[Field]:
    return [Field(*facts) for facts in frame.evaluate(_READ_FIELDS_SCRIPT)]


def _hide_known_secrets(text: str) -> str:
    return excerpts.hide_known_secrets(text, len(text))


def hide_secrets(
    text: str, field_values: Iterable[str] = (), hide_known: Callable[[str], str] = _hide_known_secrets
) -> str:
    """Return a page's text with a marker in place of each secret. `field_values` are those of its secret fields."""
    text = hide_known(text)
    for value in sorted({*field_values}, key=len, reverse=True):
        if words := value.split():
            pattern = r"\s+".join(map(re.escape, words))
            text = re.sub(rf"(?<!\w){pattern}(?!\w)", _MARKER, text)
    return excerpts.hide_possible_secrets(redact_patterns(text), _MARKER)


def find_hidden_spans(
    text: str, field_values: Iterable[str], hide_known: Callable[[str], str]
) -> list[tuple[int, int]]:
    """Return the start and the end of each part of a text that `hide_secrets` replaces."""
    if sanitize_text(text) != text:  # escaping these characters would shift the positions
        text = "".join(character if sanitize_text(character) == character else " " for character in text)
        text = text.replace("\r", " ")
    hidden = hide_secrets(text, field_values, hide_known)
    if hidden == text:
        return []
    # A kept piece, such as a space, may also occur inside a secret. Each span therefore reaches from the earliest
    # possible end of one piece to the latest possible start of the next.
    pieces = _ANY_MARKER.split(hidden)
    earliest_ends = _find_earliest_ends(text, pieces)
    from_the_end = _find_earliest_ends(text[::-1], [piece[::-1] for piece in reversed(pieces)])
    if not (earliest_ends and from_the_end and pieces[1:]):
        return [(0, len(text))]
    latest_starts = [len(text) - distance for distance in reversed(from_the_end)]
    return list(zip(earliest_ends, latest_starts[1:], strict=False))


def _find_earliest_ends(text: str, pieces: Sequence[str]) -> list[int]:
    """Return where each piece ends at the earliest, or nothing if the text does not have them in this order."""
    if not text.startswith(pieces[0]):
        return []
    ends = [len(pieces[0])]
    for piece in pieces[1:]:
        if (start := text.find(piece, ends[-1] + 1)) < 0:
            return []
        ends.append(start + len(piece))
    return ends
