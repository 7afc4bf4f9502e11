"""Searches for thousands of byte strings in one pass. Unlike Aho-Corasick, adding a string needs no rebuild."""

from __future__ import annotations

_WORD = 8
_WINDOW = 2 * _WORD - 1
"""Any span of this many bytes contains a complete word that is aligned to a multiple of ``_WORD``."""
_FEW = 8
"""Up to this many needles, searching for each one directly is faster than using the index."""


class Needles:
    """Named byte strings to search for, in insertion order. Searching is safe while one thread adds strings."""

    def __init__(self) -> None:
        self._names: dict[bytes, str] = {}
        self._all: list[bytes] = []
        self._short: list[int] = []
        self._by_word: dict[int, list[int]] = {}

    def __len__(self) -> int:
        return len(self._all)

    def add(self, needle: bytes, name: str) -> None:
        """Add a byte string. A duplicate keeps its original name."""
        if needle in self._names:
            return
        number = len(self._all)
        self._names[needle] = name
        self._all.append(needle)
        if len(needle) < _WINDOW:
            self._short.append(number)
            return
        # Index the middle of the needle, because many tokens share a prefix.
        middle = (len(needle) - _WINDOW) // 2
        for at in range(middle, middle + _WORD):
            self._by_word.setdefault(_words(needle[at : at + _WORD])[0], []).append(number)

    def within(self, content: bytes, first: int = 0) -> dict[bytes, str]:
        """Return the needles that occur in the content, with their names, skipping the `first` oldest needles."""
        if len(self._all) - first <= _FEW:
            possible = self._all[first:]
        else:
            words = set(filter(self._by_word.__contains__, _words(content)))
            numbers = {*self._short, *(number for word in words for number in self._by_word[word])}
            possible = [self._all[number] for number in numbers if number >= first]
        return {needle: self._names[needle] for needle in possible if needle in content}


def _words(content: bytes) -> memoryview:
    return memoryview(content)[: len(content) - len(content) % _WORD].cast("Q")
