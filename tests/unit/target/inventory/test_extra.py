"""The free table `[extra]`."""

import tomllib
from pathlib import Path

import pytest

from clusterspec.target.inventory import InventoryErrors, LeftOut, needs
from clusterspec.target.inventory.load import validate_document
from clusterspec.target.inventory.write import flatten_inventory

MINIMAL = Path(__file__).parent / "good/minimal.toml"


def with_extra(text):
    return validate_document(tomllib.loads(f"{MINIMAL.read_text()}\n{text}"), MINIMAL)


def test_extra_accepts_any_table_and_is_recorded_in_the_run():
    inventory = with_extra(
        '[extra]\nsince = 2026-01-02\n[extra.wiki]\nsecret_name = "tls"\nusers = [{ name = "a" }, { age = 3 }]'
    )
    assert inventory.extra["wiki"]["users"] == [{"name": "a"}, {"age": 3}]
    assert flatten_inventory(inventory)["extra.since"] == "2026-01-02"
    assert flatten_inventory(inventory)["extra.wiki.secret_name"] == "tls"
    with pytest.raises(LeftOut, match=r"\[extra.shop\]"):
        inventory.extra["shop"]
    assert not needs.explain_first_unmet(inventory, ["extra.wiki.users"])
    assert "extra.shop" in needs.explain_first_unmet(inventory, ["extra.shop"])


@pytest.mark.parametrize(
    "line",
    ['password = "hunter2"', 'users = [{ api_token = "hunter2" }]', 'url = "postgres://a:hunter2@db/x"'],
)
def test_literal_secret_in_extra_is_rejected_without_being_shown(line):
    with pytest.raises(InventoryErrors, match=r"extra\.wiki\..*a literal secret") as refused:
        with_extra(f"[extra.wiki]\n{line}")
    assert "hunter2" not in str(refused.value)
