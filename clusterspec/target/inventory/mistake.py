"""Types for validating an inventory file: a check, and the errors that it reports."""

from collections.abc import Callable, Iterator
from typing import NamedTuple


class Mistake(NamedTuple):
    """A validation error, like `InventoryError` without the file name. `key` is a path such as "cluster.domain"."""

    key: str
    found: str
    allowed: str

    @property
    def section(self) -> str:
        """The first segment of the key's path, such as "cluster" for "cluster.domain"."""
        return self.key.partition(".")[0].partition("[")[0]


class Check(NamedTuple):
    """A validation that compares inventory sections.

    Attributes:
        compare: The function that receives the sections and yields their errors.
        sections: The names of the sections to pass to `compare`, in argument order.
        whole: The sections that must be entirely valid for the check to run. Counting or searching a list
            whose invalid items were dropped would report false errors.

    """

    compare: Callable[..., Iterator[Mistake]]
    sections: tuple[str, ...]
    whole: tuple[str, ...] = ()
