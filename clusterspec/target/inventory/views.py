"""Inventory views that raise ``LeftOut``, instead of returning None, for omitted sections and keys.

Most of the inventory is optional. With these views, a step can read `inventory.dns` without testing for None: if the
section is missing, ``LeftOut`` marks the scenario as unsupported. There are two views:

* `StrictInventory`, which providers put in their target, raises for an omitted key such as `cluster.domain`.
* `Inventory`, which steps get, also raises for an omitted section such as `[dns]`.
"""

from __future__ import annotations

import dataclasses
from ipaddress import IPv4Address, IPv4Network
from typing import TYPE_CHECKING, Any, Literal, cast

from clusterspec.target.inventory.cluster import Cluster, NodeKind, Probe, Routes, Vips
from clusterspec.target.inventory.errors import LeftOut
from clusterspec.target.inventory.model import ParsedInventory
from clusterspec.target.inventory.observability import Alerts, Dashboards, Logs, Metrics, Traces
from clusterspec.target.inventory.services import Acme, Dns, Gitops, Identity, Ingress, Registry, Storage, Vps
from clusterspec.target.inventory.tailnet import Tailnet


class _Required:
    """Mixin that makes optional keys required: reading one that is None raises ``LeftOut``.

    A subclass lists the required keys by annotating them again, and sets `section` to the name of its TOML table.
    """

    __slots__ = ()
    section = ""

    if not TYPE_CHECKING:  # hidden, because type checkers would otherwise accept any attribute name

        def __getattribute__(self, name: str) -> Any:
            value = super().__getattribute__(name)
            if value is None and name in type(self).__annotations__:
                raise LeftOut(f"{self.section}.{name}")
            return value


class _Cluster(_Required, Cluster):
    section = "cluster"
    domain: str
    kubernetes_version: str
    node_network: IPv4Network
    pod_network: IPv4Network
    service_network: IPv4Network


class _NodeKind(_Required, NodeKind):
    section = "node"
    services: Literal["s6", "talos"]


class _Vips(_Required, Vips):
    section = "vips"
    api: IPv4Address
    ingress: IPv4Address
    dns: IPv4Address


class _Routes(_Required, Routes):
    section = "routes"
    advertised: IPv4Network


_STRICT_TABLE_CLASSES = (_Cluster, _NodeKind, _Vips, _Routes)


class StrictInventory(ParsedInventory):
    """An inventory that raises ``LeftOut`` for an omitted key of [cluster], [node], [vips] or [routes].

    Other sections that the file omits are None.
    """

    cluster: _Cluster
    node: _NodeKind
    vips: _Vips
    routes: _Routes

    @classmethod
    def of(cls, inventory: ParsedInventory) -> StrictInventory:
        """Return a strict view of the inventory, or the inventory itself if no such key is omitted."""
        tables = _build_strict_tables(inventory)
        return cls(**_read_fields(inventory) | tables) if tables else cast("StrictInventory", inventory)


@dataclasses.dataclass(frozen=True, slots=True)
class _Omitted:
    """A section that raises ``LeftOut`` only when one of its keys is read."""

    _name: str

    def __bool__(self) -> bool:
        return False

    def __getattr__(self, key: str) -> Any:
        if key.startswith("_"):
            raise AttributeError(key)
        raise LeftOut(f"[{self._name}]")


_LAZY_SECTIONS = frozenset({"metrics", "alerts", "logs", "traces", "dashboards", "tailnet"})
"""Sections that raise only when one of their keys is read.

`dataclasses.replace`, `repr` and `==` read every section and must work without these. Other sections raise on access,
so that a fixture that merely returns one makes its scenario unsupported.
"""


class Inventory(StrictInventory):
    """A `StrictInventory` inventory that also raises ``LeftOut`` when an omitted section is read."""

    dns: Dns
    ingress: Ingress
    storage: Storage
    acme: Acme
    vps: Vps
    identity: Identity
    gitops: Gitops
    registry: Registry
    probe: Probe
    metrics: Metrics
    alerts: Alerts
    logs: Logs
    traces: Traces
    dashboards: Dashboards
    tailnet: Tailnet

    @classmethod
    def of(cls, inventory: ParsedInventory) -> Inventory:
        """Return a view of the inventory that raises for omitted sections and keys."""
        return cls(**_read_fields(inventory) | _build_strict_tables(inventory))

    if not TYPE_CHECKING:

        def __getattribute__(self, name: str) -> Any:
            value = super().__getattribute__(name)
            if value is None and name in _LAZY_SECTIONS:
                return _Omitted(name)
            if value is None and name in Inventory.__annotations__:
                raise LeftOut(f"[{name}]")
            if name in {"nodes", "pools"} and not value:
                raise LeftOut(f"[[{name}]]")
            return value


def to_plain_inventory(inventory: ParsedInventory) -> ParsedInventory:
    """Convert any view back to a plain inventory, in which omitted values are None."""
    values = _read_fields(inventory)
    # The last base class of each strict table is its plain table, such as `Cluster`.
    tables = {
        table_class.section: table_class.__bases__[-1](**_read_fields(values[table_class.section]))
        for table_class in _STRICT_TABLE_CLASSES
    }
    return ParsedInventory(**values | tables)


def _read_fields(table: Any) -> dict[str, Any]:
    """Return a table's field values without raising for omitted ones."""
    values = {field.name: object.__getattribute__(table, field.name) for field in dataclasses.fields(table)}
    return {name: None if isinstance(value, _Omitted) else value for name, value in values.items()}


def _build_strict_tables(inventory: ParsedInventory) -> dict[str, Any]:
    """Return strict versions of the tables that omit a key."""
    values_by_class = {
        table_class: _read_fields(getattr(inventory, table_class.section))
        for table_class in _STRICT_TABLE_CLASSES
    }
    return {
        table_class.section: table_class(**values)
        for table_class, values in values_by_class.items()
        if any(values[name] is None for name in table_class.__annotations__)
    }
