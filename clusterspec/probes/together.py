"""Run observations concurrently, so that an unresponsive target does not delay the others."""

from collections.abc import Callable, Iterable
from concurrent.futures import ThreadPoolExecutor


def map_concurrently[K, V](look: Callable[[K], V], places: Iterable[K], *, most: int = 1000) -> dict[K, V]:
    """Call a function for each input in a thread pool, and return a dict of the results in input order.

    If any calls fail, the exception for the earliest input is raised.

    `look` is the function, `places` are the inputs, and `most` is the maximum number of threads.
    """
    targets = tuple(places)
    with ThreadPoolExecutor(max_workers=min(max(len(targets), 1), most)) as pool:
        return dict(zip(targets, pool.map(look, targets), strict=True))
