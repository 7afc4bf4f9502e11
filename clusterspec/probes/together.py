"""Parallel observations: a place that does not answer delays no other."""

from __future__ import annotations

from concurrent.futures import ThreadPoolExecutor
from typing import TYPE_CHECKING, TypeVar

if TYPE_CHECKING:
    from collections.abc import Callable, Iterable

K = TypeVar("K")
V = TypeVar("V")


def at_once(look: Callable[[K], V], places: Iterable[K], *, most: int = 1000) -> dict[K, V]:
    """Return the observation of each place, in the order of the places. most: how many are made at the same time.

    Raises the exception of the first place that raised one.
    """
    asked = tuple(places)
    with ThreadPoolExecutor(max_workers=min(max(len(asked), 1), most)) as pool:
        return dict(zip(asked, pool.map(look, asked), strict=True))
