"""Detect typos in the names of referenced objects.

A missing object is not always an error, because a chart, an operator or a person may create it. A misspelt name is
strong evidence that the reference is wrong.
"""

import re
from collections.abc import Iterable

from clusterspec.bootstrap.repository.reading import limits
from clusterspec.bootstrap.repository.repository import Repository

_WORD = re.compile(r"[a-z0-9]+")
_MIN_WORD_LENGTH = 4
"""Minimum word length for a typo. Shorter words differ by one letter on purpose, such as rw and ro."""


def find_intended_name(repo: Repository, name: str, others: Iterable[str], file: str) -> str:
    """Return the name in ``others`` of which ``name`` is a typo, or "" if there is none.

    The two names must be one edit apart, and the misspelt word must occur in no file except ``file``.
    """
    for other in sorted(others):
        if is_one_edit_away(name, other):
            words = set(_WORD.findall(name)) - set(_WORD.findall(other))
            if any(_may_be_typo(word, name, other) and is_only_in(repo, word, file) for word in words):
                return other
    return ""


def is_established(repo: Repository, name: str, misspelt: str) -> bool:
    """Whether the words that are in ``name`` but not in ``misspelt`` each occur in more than one file."""
    words = set(_WORD.findall(name)) - set(_WORD.findall(misspelt))
    return all(len(_files_with(repo, word)) > 1 for word in words)


def is_only_in(repo: Repository, text: str, file: str) -> bool:
    """Whether ``text`` occurs as a whole word in no file except ``file``."""
    return _files_with(repo, text) <= {file}


def _files_with(repo: Repository, text: str) -> set[str]:
    word_pattern = re.compile(rf"(?<![a-z0-9]){re.escape(text)}(?![a-z0-9])")
    texts = repo.once(
        "texts in lower case",
        lambda: {file: repo.files.begin(file, limits.MAX_SOURCE_BYTES).lower() for file in repo.files.names},
    )
    return {file for file, content in texts.items() if text in content and word_pattern.search(content)}


def _may_be_typo(word: str, name: str, other: str) -> bool:
    is_swap = sorted(name) == sorted(other)
    is_numbered = re.sub(r"\d", "", name) == re.sub(r"\d", "", other)
    return not is_numbered and len(word) >= _MIN_WORD_LENGTH - is_swap


def is_one_edit_away(name: str, other: str) -> bool:
    """Whether two names differ by one insertion, deletion, substitution or transposition."""
    prefix_length = next(
        (index for index, letter in enumerate(name) if other[index : index + 1] != letter), len(name)
    )
    rest, other_rest = name[prefix_length:], other[prefix_length:]
    is_swap = rest[:2] == other_rest[1::-1] and rest[2:] == other_rest[2:]
    return name != other and (is_swap or rest[1:] in (other_rest, other_rest[1:]) or rest == other_rest[1:])
