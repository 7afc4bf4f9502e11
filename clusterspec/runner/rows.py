"""Rows of Examples from the inventory: a table tagged ``@each:pool`` has one row for each address pool.

Each row of such a table is a pattern, in which ``<pool>`` is replaced. Applications are an exception: each folder of
``applications/`` has a row, and the scenario of an application that the inventory lacks is *unsupported*.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass

from pytest_bdd.parser import PARAM_RE, render_string

from clusterspec.applications.application import Application
from clusterspec.applications.catalogue import APPLICATIONS
from clusterspec.inventory import Inventory
from clusterspec.inventory.model import Node
from clusterspec.inventory.ordinals import ordinal

EACH = "each:"
"""Tag prefix of an Examples table whose rows come from the inventory."""
Values = Mapping[str, str]


@dataclass(frozen=True, slots=True)
class Kind:
    """A source of generated rows. ``names`` are its placeholders, without angle brackets."""

    names: frozenset[str]
    values: Callable[[Inventory], list[Values]]


def _parties(having: Callable[[Application], bool]) -> Kind:
    found: list[Values] = [{"party": each.name} for each in APPLICATIONS.values() if having(each)]
    return Kind(frozenset({"party"}), lambda _inventory: found)


def _pools(inventory: Inventory) -> list[Values]:
    when = {True: "automatically", False: "only on request"}
    found: list[Values] = [{"pool": each.name, "when": when[each.auto_assign]} for each in inventory.pools]
    # Without a pool, generate one row so that the scenario is reported as unsupported.
    return found or [{"pool": "first-pool", "when": when[True]}]


def _nth(nodes: Sequence[Node]) -> list[Values]:
    # Without a node, generate one row so that the scenario is reported as unsupported.
    return [{"nth": ordinal(index)} for index in range(len(nodes) or 1)]


KINDS: Mapping[str, Kind] = {
    "relying-party": _parties(lambda _application: True),
    "audience-checking-party": _parties(lambda application: application.checks_audience),
    "pool": Kind(frozenset({"pool", "when"}), _pools),
    "control-plane-node": Kind(frozenset({"nth"}), lambda inventory: _nth(inventory.controlplanes)),
    "worker": Kind(frozenset({"nth"}), lambda inventory: _nth(inventory.workers)),
    # All workers but the first, and the second control plane node. Both fall back to the first node.
    "other-worker": Kind(
        frozenset({"nth"}), lambda inventory: _nth(inventory.workers)[1:] or _nth(inventory.workers)
    ),
    "another-control-plane-node": Kind(
        frozenset({"nth"}), lambda inventory: _nth(inventory.controlplanes[:2])[-1:]
    ),
}


def kind_of(tags: Iterable[str]) -> str | None:
    """Return the kind that a table's tags name, known or not; None for an ordinary table."""
    bare = (tag.removeprefix("@") for tag in tags)
    return next((tag.removeprefix(EACH) for tag in bare if tag.startswith(EACH)), None)


def expand(
    tags: Iterable[str], rows: Sequence[Sequence[str]], inventory: Callable[[], Inventory]
) -> list[tuple[str, ...]]:
    """Expand an ``@each:`` table. Rows of other tables, or of an unknown kind, are returned unchanged."""
    kind = KINDS.get(kind_of(tags) or "")
    if kind is None:
        return [tuple(row) for row in rows]
    return [
        tuple(render_string(cell, values) for cell in row)
        for row in rows
        for values in kind.values(inventory())
    ]


def complaint(tags: Iterable[str], rows: Sequence[Sequence[str]]) -> str:
    """Return the error in an ``@each:`` table, or "" if the table is valid."""
    named = kind_of(tags)
    if named is None:
        return ""
    if named not in KINDS:
        return f"@{EACH}{named} is not known; there are {', '.join(f'@{EACH}{each}' for each in KINDS)}"
    known = KINDS[named].names
    if any(not {name for cell in row for name in PARAM_RE.findall(cell)} & known for row in rows):
        return f"a row of @{EACH}{named} has none of {', '.join(f'<{each}>' for each in sorted(known))}"
    strange = sorted({name for row in rows for cell in row for name in PARAM_RE.findall(cell)} - known)
    return f"@{EACH}{named} does not have {', '.join(f'<{each}>' for each in strange)}" if strange else ""
