"""Lets probes and steps shorten a text without cutting through a secret, which might then go unrecognized."""

from __future__ import annotations

from collections.abc import Callable, Generator
from contextlib import contextmanager
from os.path import commonprefix

_REPLACERS: list[Callable[[str], str]] = [str]
"""A stack of functions that replace secrets. The last one belongs to the current run."""
_MAX_SEARCHED_LENGTH = 50_000
"""The number of characters of a text that an excerpt is made from."""
_MARGIN = 1000
"""The number of characters after a cut that are searched for the rest of a secret."""


@contextmanager
def use_replacer(replace: Callable[[str], str]) -> Generator[None]:
    """Apply a function that replaces a run's known secrets to all excerpts while the block runs."""
    _REPLACERS.append(replace)
    try:
        yield
    finally:
        _REPLACERS.remove(replace)


def hide_known_secrets(text: str, length: int = _MAX_SEARCHED_LENGTH) -> str:
    """Return the first `length` characters of a text, without the secrets that the current run knows."""
    return _REPLACERS[-1](text[:length])


def redact_and_truncate(text: str, limit: int) -> str:
    """Return the first `limit` characters of a text, without known secrets, even one that crosses the limit."""
    excerpts = [hide_known_secrets(text, limit), hide_known_secrets(text, limit + _MARGIN)]
    return commonprefix(excerpts)  # noqa: RUF071 - not paths
