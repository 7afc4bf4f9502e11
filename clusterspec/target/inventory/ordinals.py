"""Converts between list indexes and ordinals such as "first" or "13th", by which steps refer to nodes."""

_WORDS = (
    "first",
    "second",
    "third",
    "fourth",
    "fifth",
    "sixth",
    "seventh",
    "eighth",
    "ninth",
    "tenth",
    "eleventh",
    "twelfth",
)
_ENDINGS = {1: "st", 2: "nd", 3: "rd"}
_TEENS = range(11, 14)


def ordinal(index: int) -> str:
    """Return the ordinal of an index; 0 is "first"."""
    if index < len(_WORDS):
        return _WORDS[index]
    number = index + 1
    ending = "th" if number % 100 in _TEENS else _ENDINGS.get(number % 10, "th")
    return f"{number}{ending}"


def parse_ordinal(word: str) -> int:
    """Return the index of an ordinal. Raises ValueError for any other word."""
    if word in _WORDS:
        return _WORDS.index(word)
    position = int(word[:-2]) - 1
    if ordinal(position) != word:
        raise ValueError(f"{word!r} is not an ordinal")
    return position
