"""What the nodes of Talos are planned to run. The string below a field is its explanation in the reference."""

from __future__ import annotations

from dataclasses import dataclass

from clusterspec.inventory import kinds
from clusterspec.inventory.cluster import WORKER, Node, Table


@dataclass(frozen=True, slots=True)
class Talos(Table):
    """The image of the nodes."""

    version: kinds.Version
    """the version of Talos on every node"""
    extensions: tuple[kinds.Word, ...] = ()
    """the system extensions of every node, as `talosctl get extensions` names them; it may have no others"""
    worker_extensions: tuple[kinds.Word, ...] = ()
    """those that only the workers have besides"""

    def extensions_of(self, node: Node) -> frozenset[str]:
        """Return the extensions that are planned for a node."""
        return frozenset((*self.extensions, *(self.worker_extensions if node.role == WORKER else ())))
