"""Generates the rows of Gherkin Examples tables from the inventory.

For example, a table tagged ``@each:pool`` gets one row per address pool: each written row is a template in which
``<pool>`` is replaced. ``<nth>`` is a node's ordinal, such as "first".

``<party>`` is a relying party: each application with an adapter, whose scenario is *unsupported* if the inventory lacks
it, and then each application that only the inventory describes.
"""

from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass

from pytest_bdd.parser import PARAM_RE, render_string

from clusterspec.probes.products.application import Application
from clusterspec.probes.products.catalogue import APPLICATIONS
from clusterspec.target.inventory import ParsedInventory
from clusterspec.target.inventory.applications import get_application
from clusterspec.target.inventory.model import Node
from clusterspec.target.inventory.ordinals import ordinal

EACH_TAG_PREFIX = "each:"
"""Tag prefix of an Examples table whose rows come from the inventory."""
Values = Mapping[str, str]


@dataclass(frozen=True, slots=True)
class RowSource:
    """A source of generated rows.

    `names` are its placeholders, without angle brackets. `values` returns the placeholder values of each row.
    """

    names: frozenset[str]
    values: Callable[[ParsedInventory], list[Values]]


def _make_application_source(predicate: Callable[[Application], bool]) -> RowSource:
    def list_rows(inventory: ParsedInventory) -> list[Values]:
        described = [key for key, party in inventory.relying_parties.items() if party.whoami]
        names = (
            key for key, application in APPLICATIONS.items() if key in described or predicate(application)
        )
        return [
            {"party": get_application(inventory, key).name} for key in dict.fromkeys((*names, *described))
        ]

    return RowSource(frozenset({"party"}), list_rows)


def _list_pool_rows(inventory: ParsedInventory) -> list[Values]:
    when = {True: "automatically", False: "only on request"}
    row_values: list[Values] = [
        {"pool": pool.name, "when": when[pool.auto_assign]} for pool in inventory.pools
    ]
    # Without a pool, generate one row so that the scenario is reported as unsupported.
    return row_values or [{"pool": "first-pool", "when": when[True]}]


def _list_ordinal_rows(nodes: Sequence[Node]) -> list[Values]:
    # Without a node, generate one row so that the scenario is reported as unsupported.
    return [{"nth": ordinal(index)} for index in range(len(nodes) or 1)]


ROW_SOURCES: Mapping[str, RowSource] = {
    "relying-party": _make_application_source(lambda _application: True),
    "audience-checking-party": _make_application_source(lambda application: application.checks_audience),
    "pool": RowSource(frozenset({"pool", "when"}), _list_pool_rows),
    "control-plane-node": RowSource(
        frozenset({"nth"}), lambda inventory: _list_ordinal_rows(inventory.controlplanes)
    ),
    "worker": RowSource(frozenset({"nth"}), lambda inventory: _list_ordinal_rows(inventory.workers)),
    # All workers but the first, and the second control plane node. Both fall back to the first node.
    "other-worker": RowSource(
        frozenset({"nth"}),
        lambda inventory: _list_ordinal_rows(inventory.workers)[1:] or _list_ordinal_rows(inventory.workers),
    ),
    "another-control-plane-node": RowSource(
        frozenset({"nth"}), lambda inventory: _list_ordinal_rows(inventory.controlplanes[:2])[-1:]
    ),
}


def kind_of(tags: Iterable[str]) -> str | None:
    """Return KIND from a table's ``@each:KIND`` tag, even if it is unknown; None for an ordinary table."""
    bare = (tag.removeprefix("@") for tag in tags)
    return next((tag.removeprefix(EACH_TAG_PREFIX) for tag in bare if tag.startswith(EACH_TAG_PREFIX)), None)


def expand(
    tags: Iterable[str], rows: Sequence[Sequence[str]], inventory: Callable[[], ParsedInventory]
) -> list[tuple[str, ...]]:
    """Expand an ``@each:`` table. Rows of other tables, or of an unknown kind, are returned unchanged."""
    source = ROW_SOURCES.get(kind_of(tags) or "")
    if source is None:
        return [tuple(row) for row in rows]
    return [
        tuple(render_string(cell, values) for cell in row)
        for row in rows
        for values in source.values(inventory())
    ]


def validate_table(tags: Iterable[str], rows: Sequence[Sequence[str]]) -> str:
    """Return the error in an ``@each:`` table, or "" if the table is valid."""
    kind = kind_of(tags)
    if kind is None:
        return ""
    tag = f"@{EACH_TAG_PREFIX}{kind}"
    if kind not in ROW_SOURCES:
        return (
            f"{tag} is not known; there are {', '.join(f'@{EACH_TAG_PREFIX}{name}' for name in ROW_SOURCES)}"
        )
    known = ROW_SOURCES[kind].names
    names_by_row = [{name for cell in row for name in PARAM_RE.findall(cell)} for row in rows]
    if any(map(known.isdisjoint, names_by_row)):
        return f"a row of {tag} has none of {', '.join(f'<{name}>' for name in sorted(known))}"
    if unknown := {name for names in names_by_row for name in names} - known:
        return f"{tag} does not have {', '.join(f'<{name}>' for name in sorted(unknown))}"
    return ""
