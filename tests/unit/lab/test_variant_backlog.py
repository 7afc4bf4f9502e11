"""The variant `backlog`: what its items promise is proven by faults, and counted with their stand-ins."""

from clusterspec.core.suites import matches_selector
from clusterspec.lab.artifacts import pins
from clusterspec.lab.images import definitions
from clusterspec.lab.units import discovery
from clusterspec.lab.variants import composition
from clusterspec.target.graph import plan_batches
from clusterspec.target.inventory import load
from tests.unit.lab.faults.test_catalogue import FAULTS, SCENARIOS
from tests.unit.lab.test_variants import _cache

__all__ = ["_cache"]


def test_each_built_scenario_exists_and_has_a_fault():
    faults = [fault for fault in FAULTS.values() if fault.variant == "backlog"]
    for word in load(composition.compose_inventory(["backlog"])).cluster.built:
        named = [name for name in SCENARIOS if matches_selector(word, name)]
        assert named, word
        assert [
            str(name) for name in named if not any(fault.is_expected_to_fail(name) for fault in faults)
        ] == []


def test_backlog_variant_combines_with_tailnet_and_monitoring():
    chosen = ["tailnet", "monitoring", "backlog"]
    found = load(composition.compose_inventory(chosen))
    assert found.tailnet.control.removeprefix("https://") in found.vps.own_sites
    assert plan_batches(discovery.discover(chosen))
    programs = [one.name for one in pins.load(variants=chosen).modules]
    assert len(programs) == len({*programs})
    assert definitions.load(variants=chosen)


def test_only_units_added_by_the_backlog_variant_are_optional():
    optional = {unit.name for unit in discovery.discover(["backlog"]) if unit.optional}
    assert {"website", "website_outside"} <= optional
    assert optional.isdisjoint(unit.name for unit in discovery.discover())
