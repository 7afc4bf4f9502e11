"""Optional parts of an inventory: reading one that the file omits raises ``LeftOut``, with its name."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass
from typing import TYPE_CHECKING, Any, TypeVar

from clusterspec.inventory.cluster import Node
from clusterspec.inventory.errors import LeftOut
from clusterspec.inventory.ordinals import index, ordinal

V = TypeVar("V")


@dataclass(frozen=True, slots=True)
class Paths:
    """The login rules of a website.

    planned: whether each path prefix requires a login; always includes "/".
    """

    planned: Mapping[str, bool]

    def need_login(self, path: str) -> bool:
        """Return whether a path needs a login."""
        return self.planned[self.above(path)]

    def above(self, path: str) -> str:
        """Return the longest configured prefix that matches the path."""
        return max(
            (prefix for prefix in self.planned if f"{path}/".startswith(f"{prefix.rstrip('/')}/")), key=len
        )


class Tables(dict[str, V]):
    """The tables of a section, by name."""

    def __init__(self, section: str, tables: Any) -> None:
        super().__init__(tables)
        self._section = section

    def __missing__(self, name: str) -> V:
        raise LeftOut(f"[{self._section}.{name}]")


class Nodes(tuple[Node, ...]):
    """The nodes of one role, in the file's order."""

    __slots__ = ()
    kind = "node"

    def called(self, nth: str) -> Node:
        """Return the "first", "second", … or "last" node. Raises LeftOut, or ValueError for other words."""
        return self[-1 if nth == "last" else index(nth)]

    def exactly(self, number: int) -> None:
        """Raise LeftOut unless there are exactly `number` nodes."""
        if len(self) != number:
            raise LeftOut(f"set of exactly {number} {self.kind}s")

    if not TYPE_CHECKING:  # a type checker would lose the types of items and slices

        def __getitem__(self, at: Any) -> Any:
            try:
                return super().__getitem__(at)
            except IndexError:
                nth = "last" if at == -1 else ordinal(at)
                raise LeftOut(f"{nth} {self.kind}") from None


class ControlPlane(Nodes):
    """The control-plane nodes."""

    __slots__ = ()
    kind = "control-plane node"


class Workers(Nodes):
    """The workers."""

    __slots__ = ()
    kind = "worker"
