"""Rows are made from the inventory: as many as it has nodes and pools, with its own names."""

import dataclasses

import pytest

from clusterspec.journeys.features import rows
from clusterspec.probes.products.catalogue import APPLICATIONS
from clusterspec.target.inventory import load
from clusterspec.target.inventory.model import Node
from tests.architecture.code import ROOT

LAB = load(ROOT / "inventories/lab.toml")


def nodes(role: str, number: int) -> tuple[Node, ...]:
    others = tuple(each for each in LAB.nodes if each.role != role)
    return (*others, *(dataclasses.replace(LAB.workers[0], name=f"n{n}", role=role) for n in range(number)))


def expanded(tag: str, pattern: str, **changed: object) -> list[str]:
    inventory = dataclasses.replace(LAB, **changed)  # type: ignore[arg-type]
    return [cell for (cell,) in rows.expand([f"@each:{tag}"], [[pattern]], lambda: inventory)]


@pytest.mark.parametrize(
    ("kind", "role", "number", "found"),
    [
        ("worker", "worker", 3, ["first", "second", "third"]),
        ("worker", "worker", 0, ["first"]),
        ("other-worker", "worker", 3, ["second", "third"]),
        ("other-worker", "worker", 1, ["first"]),
        ("other-worker", "worker", 0, ["first"]),
        ("control-plane-node", "controlplane", 2, ["first", "second"]),
        ("another-control-plane-node", "controlplane", 5, ["second"]),
        ("another-control-plane-node", "controlplane", 1, ["first"]),
    ],
)
def test_node_table_expands_to_a_row_for_each_matching_node(
    kind: str, role: str, number: int, found: list[str]
) -> None:
    made = expanded(kind, "the <nth> one", nodes=nodes(role, number))
    assert made == [f"the {word} one" for word in found]


def test_pool_rows_use_the_pool_names_from_the_inventory() -> None:
    pools = tuple(dataclasses.replace(each, name=f"my-{each.name}") for each in LAB.pools[1:])
    assert expanded("pool", "<pool>: <when>", pools=pools) == [
        "my-dns-pool: only on request",
        "my-services-pool: automatically",
    ]


def test_every_known_application_has_a_row_regardless_of_the_inventory() -> None:
    made = expanded("relying-party", "<party>", relying_parties={})
    assert made == [each.name for each in APPLICATIONS.values()]


def test_table_can_be_limited_to_applications_with_a_property() -> None:
    assert expanded("audience-checking-party", "<party>") == ["Gitea", "Matrix", "Vault"]


def test_plain_table_is_unchanged_and_does_not_load_the_inventory() -> None:
    def none() -> object:
        raise AssertionError("it was asked for")

    assert rows.expand(["@planned"], [["a", "<b>"]], none) == [("a", "<b>")]  # type: ignore[arg-type]


@pytest.mark.parametrize(
    ("tag", "row", "said"),
    [
        (
            "@each:node",
            ["<nth>"],
            "@each:node is not known; there are @each:relying-party, ",
        ),
        ("@each:pool", ["a"], "a row of @each:pool has none of <pool>, <when>"),
        ("@each:pool", ["<pool>", "<why>"], "@each:pool does not have <why>"),
        ("@each:pool", ["<pool>", "c"], ""),
        ("@planned", ["<x>"], ""),
    ],
)
def test_invalid_each_table_is_reported(tag: str, row: list[str], said: str) -> None:
    found = rows.validate_table([tag], [row])
    assert found.startswith(said)
    assert bool(found) is bool(said)
