"""A discovered inventory value, with its source and certainty."""

from collections.abc import Iterable, Iterator
from dataclasses import dataclass, replace
from typing import cast


@dataclass(frozen=True, slots=True)
class Fact:
    """A candidate value for an inventory key.

    If several facts have the same key, the most certain one is used; among equally certain facts, the first.

    Attributes:
        key: A dotted key such as "vips.dns", or the name of a list of tables such as "nodes".
        source: A description of where the value was read, shown as a comment in the drafted inventory.
        guess: Whether the value lacks evidence. A guess is commented out, so no scenario checks it.
        assumed: Whether the value was not observed, but is likely enough to use.
        others: Alternative values that are equally likely.

    """

    key: str
    value: object
    source: str = ""
    guess: bool = False
    assumed: bool = False
    others: tuple[str, ...] = ()

    @property
    def doubt(self) -> tuple[bool, bool]:
        """A sort key that puts observed values first, then assumed values, then guesses."""
        return self.guess, self.assumed

    @property
    def needs_review(self) -> bool:
        """Whether the user should review the value."""
        return self.guess or self.assumed or bool(self.others)

    def tied_with(self, values: Iterable[object]) -> Fact:
        """Return a copy that lists the differing values as alternatives."""
        different = (
            _format_value(value) for value in values if _format_value(value) != _format_value(self.value)
        )
        return replace(self, others=tuple(dict.fromkeys((*self.others, *different))))


def pick_first_candidate(key: str, candidates: Iterable[tuple[object, str]]) -> Iterator[Fact]:
    """Yield a fact for the first (value, source) pair, if any, with the rest as alternatives."""
    pairs = list(candidates)
    for value, source in pairs[:1]:
        yield Fact(key, value, source).tied_with(other for other, _ in pairs)


def _format_value(value: object) -> str:
    return " ".join(sorted(map(str, cast("list[object]", value)))) if isinstance(value, list) else str(value)
