"""Detects token-like words, since logs may repeat a secret from a setting with an innocuous name."""

import re
from collections.abc import Collection, Iterable, Iterator
from itertools import pairwise

from clusterspec.core.redaction.redactor import MIN_DISTINCTIVE_LENGTH

_WORD = re.compile(rf"[\w+~!#$%^*-]{{{MIN_DISTINCTIVE_LENGTH},}}", re.ASCII)
_PART = re.compile(r"[A-Za-z0-9]+")
# 123e4567-e89b-12d3-a456-426614174000    AB12-CD34-EF56
_UUID_OR_LICENSE_KEY = re.compile(r"(?:[0-9a-f]{4,}-){3,}[0-9a-f]{4,}|(?:[0-9A-Z]{4,}-){2,}[0-9A-Z]{4,}")
# S3cr3t!pw
_SYMBOL_INSIDE = re.compile(r"[A-Za-z0-9][!#$%^*~+]+[A-Za-z0-9]")
# 20300102T030405Z    1073741824Mi
_NUMBER = re.compile(r"[\dT]+[A-Za-z]{0,2}")
_SCALAR = re.compile(r"(?![/$-])(?!.*://)\S+")
# Database clients take a password as `-p VALUE`. Ports and paths are excluded.
_AFTER_PASSWORD_OPTION = re.compile(
    r"(?<!\S)-p(?: |(?!\S*=))['\"]?(?![\d./$~-]+(?:\s|$)|[./$~-])([^\s'\";]{4,})"
)
_MIN_RANDOM_LENGTH = 16
_MIN_CASE_CHANGE_RATIO = 0.4
"""The minimum fraction of adjacent letters that differ in case in a random token.

The fraction is about 0.5 for random letters, and lower for CamelCase.
"""
_MAX_SCANNED_CHARACTERS = 200_000


def find_leaked_tokens(text: str, settings: Iterable[str], public: Iterable[str]) -> Iterator[str]:
    """Yield the configuration values, or words in them, that look like tokens and occur in a text.

    Words shorter than `MIN_DISTINCTIVE_LENGTH` characters are never treated as tokens. `public` holds the names of
    objects and hosts, whose random parts are not secrets.
    """
    public_parts = {part for name in public for part in _PART.findall(name)}
    words = {word for word in set(_WORD.findall(text)) if _is_token(word, public_parts)}
    for setting in settings if words else ():
        setting_words = _WORD.findall(setting[:_MAX_SCANNED_CHARACTERS])
        yield from words.intersection(setting_words)
        # A complete value also matches inside a longer word, and may contain word separators.
        if (
            _SCALAR.fullmatch(setting)
            and any(_is_token(word, public_parts) for word in setting_words)
            and setting in text
        ):
            yield setting


def find_password_arguments(command: str) -> list[str]:
    """Return the values of `-p` in a command, unless they are short words, paths or addresses."""
    return [
        value
        for value in _AFTER_PASSWORD_OPTION.findall(command)
        if not re.fullmatch(r"[a-z]{0,9}|.*[/:].*", value)
    ]


def _is_token(word: str, public_parts: Collection[str]) -> bool:
    parts = [part for part in _PART.findall(word) if part not in public_parts]
    if (
        parts
        and (_UUID_OR_LICENSE_KEY.fullmatch(word) or _SYMBOL_INSIDE.search(word))
        and re.search(r"\d", word)
    ):
        return True
    return any(len(part) >= MIN_DISTINCTIVE_LENGTH and _is_random(part) for part in parts)


def _is_random(part: str) -> bool:
    if _NUMBER.fullmatch(part):
        return len(part) > _MIN_RANDOM_LENGTH
    if not part.isalpha():
        return True
    changes = sum(left.isupper() != right.isupper() for left, right in pairwise(part))
    return len(part) >= _MIN_RANDOM_LENGTH and changes >= _MIN_CASE_CHANGE_RATIO * len(part)
