"""Run observations concurrently, so that an unresponsive target does not delay the others."""

from __future__ import annotations

from concurrent.futures import ThreadPoolExecutor
from typing import TYPE_CHECKING, TypeVar

if TYPE_CHECKING:
    from collections.abc import Callable, Iterable

K = TypeVar("K")
V = TypeVar("V")


def map_concurrently(look: Callable[[K], V], places: Iterable[K], *, most: int = 1000) -> dict[K, V]:
    """Call `look` for each of `places` in up to `most` threads, and return the results in input order.

    If any calls fail, the exception for the earliest input is raised.
    """
    targets = tuple(places)
    with ThreadPoolExecutor(max_workers=min(max(len(targets), 1), most)) as pool:
        return dict(zip(targets, pool.map(look, targets), strict=True))
