"""Types for validating an inventory file: a check, and the errors that it reports."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from typing import NamedTuple


class Mistake(NamedTuple):
    """A validation error, without the name of the inventory file.

    Attributes:
        key: The dotted path of the invalid key, such as "cluster.domain".
        found: A description of the actual value.
        allowed: A description of the allowed values.

    """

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
