"""The inventory for readers that require a section."""

from __future__ import annotations

import dataclasses
from typing import TYPE_CHECKING, Any

from clusterspec.inventory.cluster import Probe
from clusterspec.inventory.errors import LeftOut
from clusterspec.inventory.model import Inventory
from clusterspec.inventory.services import Acme, Dns, Gitops, Identity, Ingress, Registry, Storage, Vps


class Planned(Inventory):
    """An inventory that raises ``LeftOut`` when a section is read that its file omits."""

    dns: Dns
    ingress: Ingress
    storage: Storage
    acme: Acme
    vps: Vps
    identity: Identity
    gitops: Gitops
    registry: Registry
    probe: Probe

    @classmethod
    def of(cls, inventory: Inventory) -> Planned:
        """The same inventory as this class."""
        return cls(**{each.name: getattr(inventory, each.name) for each in dataclasses.fields(inventory)})

    if not TYPE_CHECKING:  # a type checker would accept every name

        def __getattribute__(self, name: str) -> Any:
            value = super().__getattribute__(name)
            if value is None and name in Planned.__annotations__:
                raise LeftOut(f"[{name}]")
            return value
