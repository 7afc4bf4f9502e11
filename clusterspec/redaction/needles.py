"""Finds thousands of byte strings in one pass. Unlike an Aho-Corasick automaton, it accepts more without a rebuild."""

from __future__ import annotations

_WORD = 8
_WINDOW = 2 * _WORD - 1
"""Wherever so many bytes lie in a text, they contain one whole word that begins at a multiple of ``_WORD``."""
_FEW = 8
"""So many needles are found faster one by one."""


class Needles:
    """Named byte strings, in the order of their addition. Threads may search while one adds."""

    def __init__(self) -> None:
        self._names: dict[bytes, str] = {}
        self._all: list[bytes] = []
        self._short: list[int] = []
        self._by_word: dict[int, list[int]] = {}

    def __len__(self) -> int:
        return len(self._all)

    def add(self, needle: bytes, name: str) -> None:
        """Add one; a known one keeps its first name."""
        if needle in self._names:
            return
        number = len(self._all)
        self._names[needle] = name
        self._all.append(needle)
        if len(needle) < _WINDOW:
            self._short.append(number)
            return
        # From the middle, since many tokens begin alike.
        middle = (len(needle) - _WINDOW) // 2
        for at in range(middle, middle + _WORD):
            self._by_word.setdefault(_words(needle[at : at + _WORD])[0], []).append(number)

    def within(self, content: bytes, first: int = 0) -> dict[bytes, str]:
        """Return those that occur in these bytes, with their names. first: so many of the oldest are left out."""
        if len(self._all) - first <= _FEW:
            possible = self._all[first:]
        else:
            words = set(filter(self._by_word.__contains__, _words(content)))
            numbers = {*self._short, *(number for word in words for number in self._by_word[word])}
            possible = [self._all[number] for number in numbers if number >= first]
        return {needle: self._names[needle] for needle in possible if needle in content}


def _words(content: bytes) -> memoryview:
    return memoryview(content)[: len(content) - len(content) % _WORD].cast("Q")
