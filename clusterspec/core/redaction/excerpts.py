"""Lets probes and steps shorten a text without cutting through a secret, which might then go unrecognized."""

import re
from collections.abc import Callable, Generator
from contextlib import contextmanager

from clusterspec.core.redaction.shapes import redact_patterns
from clusterspec.core.text import SECRET_REPLACERS, sanitize_text, take_start

_MAX_SEARCHED_LENGTH = 50_000
"""The number of characters of a text that an excerpt is made from."""
_MAX_WORD_LENGTH = 5000
_POSSIBLE_SECRET = re.compile(r"(?<![\w+=-])(?=[\w+=-]*\d)[\w+=-]{20,}", re.ASCII)
"""A word that may be a token although no step has saved it as a secret: 20 or more characters with a digit."""


@contextmanager
def use_replacer(replace: Callable[[str], str]) -> Generator[None]:
    """Apply a function that replaces a run's known secrets to all excerpts while the block runs."""
    SECRET_REPLACERS.append(replace)
    try:
        yield
    finally:
        SECRET_REPLACERS.remove(replace)


def hide_known_secrets(text: str, length: int = _MAX_SEARCHED_LENGTH) -> str:
    """Return the first `length` characters of a text, without the secrets that the current run knows."""
    return SECRET_REPLACERS[-1](text[:length])


def redact_and_truncate(text: str, limit: int) -> str:
    """Return the first `limit` characters of a text, without known secrets, even one that crosses the limit."""
    return take_start(text, limit)


def has_possible_secret(text: str) -> bool:
    """Return whether a text has a word that may be a token."""
    return _POSSIBLE_SECRET.search(text) is not None


def hide_possible_secrets(text: str, marker: str = "(not shown)") -> str:
    """Return a text from a page or a response without terminal escapes, and without words that may be tokens."""
    return _POSSIBLE_SECRET.sub(marker, sanitize_text(text))


def make_page_excerpt(text: str, limit: int) -> str:
    """Return the first `limit` characters of a page's text, without known or possible secrets."""
    return hide_possible_secrets(redact_patterns(take_start(text, limit + _MAX_WORD_LENGTH)))[:limit]
