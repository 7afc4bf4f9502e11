"""The inventory for readers that require a section."""

import dataclasses
import types
from operator import attrgetter
from pathlib import Path
from typing import get_args, get_type_hints

import pytest

from clusterspec.reports.record.model import Verdict
from clusterspec.runner import verdicts
from clusterspec.target.inventory import Inventory, LeftOut, ParsedInventory, StrictInventory, load, write
from clusterspec.target.inventory.views import to_plain_inventory

GOOD = Path(__file__).parent / "good"


def test_missing_section_makes_a_scenario_unsupported() -> None:
    planned = Inventory.of(load(GOOD / "minimal.toml"))
    with pytest.raises(LeftOut, match=r"^the inventory has no \[dns\]$") as left_out:
        _ = planned.dns
    assert verdicts.classify_error(left_out.value) is Verdict.UNSUPPORTED
    assert verdicts.describe_error(left_out.value) == "the inventory has no [dns]"


def test_present_section_is_returned_unchanged() -> None:
    inventory = load(GOOD / "with_everything.toml")
    planned = Inventory.of(inventory)
    for each in dataclasses.fields(inventory):
        if getattr(inventory, each.name) is not None:
            assert getattr(planned, each.name) == getattr(inventory, each.name)
    assert planned.controlplanes == inventory.controlplanes


def test_inventory_view_without_traces_can_be_copied_and_compared():
    inventory = dataclasses.replace(load(GOOD / "with_everything.toml"), traces=None)
    copy = dataclasses.replace(Inventory.of(inventory))
    assert to_plain_inventory(copy) == inventory
    with pytest.raises(LeftOut, match=r"^the inventory has no \[traces\]$"):
        _ = copy.traces.service


def test_inventory_view_redeclares_only_optional_fields() -> None:
    written = get_type_hints(ParsedInventory, include_extras=True)
    for name in Inventory.__annotations__:
        assert types.NoneType in get_args(written[name]), name


@pytest.mark.parametrize(
    "key", ["cluster.domain", "cluster.pod_network", "node.services", "vips.api", "routes.advertised"]
)
def test_missing_key_is_none_in_the_inventory_and_raises_in_its_views(key, tmp_path):
    file = tmp_path / "mine.toml"
    file.write_text(
        'schema = 1\n[cluster]\nname = "a"\nkubeconfig = "k"\n[credentials.k]\nenvironment = "K"\n'
    )
    inventory, read = load(file), attrgetter(key)
    assert read(inventory) is None
    for view in (
        StrictInventory.of(inventory),
        Inventory.of(inventory),
        Inventory.of(StrictInventory.of(inventory)),
    ):
        assert (view.cluster.name, view.vantages["workstation"].kind) == ("a", "local")
        assert view.timeouts["pod_ready"].within == 120
        with pytest.raises(LeftOut, match=f"^the inventory has no {key}$"):
            read(view)
    file.write_text(write(inventory))
    assert load(file) == inventory
