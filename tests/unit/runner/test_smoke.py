"""`smoke` reports what a check finds, also where the inventory lacks what the scenario of a finding needs."""

from pathlib import Path
from types import SimpleNamespace

import pytest

from clusterspec.check.health.scenarios import verdicts
from clusterspec.runner import options
from clusterspec.runner.collection import smoke
from clusterspec.target.inventory.load import validate_document


def test_every_health_check_scenario_has_the_smoke_tag():
    assert [
        name for name, scenario in verdicts.load_health_scenarios().items() if "smoke" not in scenario.tags
    ] == []


@pytest.mark.parametrize(
    ("profile", "check", "adopted"),
    [
        ("smoke", "conditions", ["nodes", "flux", "stores"]),
        ("readonly", "conditions", ["nodes", "flux", "stores"]),
        ("smoke", "jobs", []),
        ("conformance", "conditions", []),
    ],
)
def test_conditions_scenario_takes_over_checks_that_the_inventory_leaves_unsupported(profile, check, adopted):
    inventory = validate_document({"cluster": {"name": "home", "context": "home"}}, Path("inventory.toml"))
    config = SimpleNamespace(getoption={"markexpr": profile}.get, stash={options.INVENTORY: inventory})
    assert smoke.list_extra_checks(config, check) == adopted
