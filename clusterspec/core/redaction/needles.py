"""Searches for thousands of byte strings in one pass. Unlike Aho-Corasick, adding a string needs no rebuild.

The redactor uses this to find known secrets. A "needle" is a byte string to search for, and a "word" is 8 bytes
read as one integer. Each long needle is indexed by 8 overlapping words, so any content that contains the needle has
one of those words at an aligned offset. Only these candidates, and needles too short to index, are then searched
for.
"""

_WORD = 8
_WINDOW = 2 * _WORD - 1
"""Any span of this many bytes contains a complete word that is aligned to a multiple of ``_WORD``."""
_MAX_DIRECT_SEARCH = 8
"""Up to this many needles, searching for each one directly is faster than using the index."""


class MultiStringMatcher:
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
        index = len(self._all)
        self._names[needle] = name
        self._all.append(needle)
        if len(needle) < _WINDOW:
            self._short.append(index)
            return
        # Index the middle of the needle, because many tokens share a prefix.
        middle = (len(needle) - _WINDOW) // 2
        for offset in range(middle, middle + _WORD):
            self._by_word.setdefault(_split_words(needle[offset : offset + _WORD])[0], []).append(index)

    def within(self, content: bytes, first: int = 0) -> dict[bytes, str]:
        """Return the needles that occur in the content, with their names, skipping the `first` oldest needles."""
        if len(self._all) - first <= _MAX_DIRECT_SEARCH:
            candidates = self._all[first:]
        else:
            words = set(filter(self._by_word.__contains__, _split_words(content)))
            indexes = {*self._short, *(index for word in words for index in self._by_word[word])}
            candidates = [self._all[index] for index in indexes if index >= first]
        return {needle: self._names[needle] for needle in candidates if needle in content}


def _split_words(content: bytes) -> memoryview:
    return memoryview(content)[: len(content) - len(content) % _WORD].cast("Q")
