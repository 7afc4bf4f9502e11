"""Collection types of the inventory: named tables, lists of nodes, and the login rules of a website.

Looking up a table or node that the inventory file omits raises ``LeftOut`` with the name of the missing part. The
scenario that needed the part is then reported as unsupported.
"""

from collections.abc import Mapping
from dataclasses import dataclass
from typing import TYPE_CHECKING, Any

from clusterspec.target.inventory.cluster import Node
from clusterspec.target.inventory.errors import LeftOut
from clusterspec.target.inventory.ordinals import ordinal, parse_ordinal


@dataclass(frozen=True, slots=True)
class Paths:
    """The login rules of a website.

    `planned` maps each configured URL path prefix to whether it requires a login. It always includes "/".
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


class Tables[V](dict[str, V]):
    """The subtables of an inventory section by name, such as `[services.wiki]` under "wiki"."""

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
        return self[-1 if nth == "last" else parse_ordinal(nth)]

    def require_at_least(self, number: int) -> None:
        """Raise LeftOut unless there are `number` nodes or more."""
        if len(self) < number:
            raise LeftOut(f"{ordinal(number - 1)} {self.kind}")

    def require_exactly(self, number: int) -> None:
        """Raise LeftOut unless there are exactly `number` nodes."""
        if len(self) != number:
            raise LeftOut(f"set of exactly {number} {self.kind}s")

    if not TYPE_CHECKING:  # hidden, so that type checkers keep tuple's types for items and slices

        def __getitem__(self, position: Any) -> Any:
            try:
                return super().__getitem__(position)
            except IndexError:
                nth = "last" if position == -1 else ordinal(position)
                raise LeftOut(f"{nth} {self.kind}") from None


class ControlPlane(Nodes):
    """The control-plane nodes."""

    __slots__ = ()
    kind = "control-plane node"


class Workers(Nodes):
    """The workers."""

    __slots__ = ()
    kind = "worker"
