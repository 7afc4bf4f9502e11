"""The inventory table for the expected Talos version and extensions."""

from dataclasses import dataclass

from clusterspec.target.inventory import kinds
from clusterspec.target.inventory.cluster import WORKER, Node, Table


@dataclass(frozen=True, slots=True)
class Talos(Table):
    """The Talos image of the nodes."""

    version: kinds.Version
    """the version of Talos on every node"""
    extensions: tuple[kinds.Word, ...] = ()
    """the system extensions of every node, as `talosctl get extensions` names them; no others are allowed"""
    worker_extensions: tuple[kinds.Word, ...] = ()
    """additional extensions that only the workers have"""

    def extensions_of(self, node: Node) -> frozenset[str]:
        """Return the extensions that are expected on a node."""
        return frozenset((*self.extensions, *(self.worker_extensions if node.role == WORKER else ())))
