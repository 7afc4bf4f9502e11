"""Makes a smoke run (``-m smoke``) report the same findings as ``clusterspec check``.

Each group of health rules (a `Check`) normally has its own scenario. If the inventory lacks a key that this scenario
needs, the general "conditions" scenario reports the group's findings instead. A smoke run also tolerates an RBAC role
that may not list some kinds.
"""

from collections.abc import Iterable

import pytest

from clusterspec.check.health import Snapshot
from clusterspec.check.health.scenarios import verdicts
from clusterspec.check.health.scenarios.definitions import SCENARIOS
from clusterspec.core.findings.rule import Check
from clusterspec.runner import options
from clusterspec.target.inventory import needs

_FALLBACK_CHECK: Check = "conditions"
_MARKERS_WITH_ALL_FINDINGS = ("smoke", "readonly")
"""Marker selections that report every finding of ``clusterspec check`` even with an incomplete inventory."""


def is_selected(config: pytest.Config) -> bool:
    """Return whether this run selects the ``smoke`` profile."""
    return config.getoption("markexpr") == "smoke"


def list_extra_checks(config: pytest.Config, check: Check) -> list[Check]:
    """Return extra checks for this scenario to report, because their own scenarios lack inventory keys."""
    if check != _FALLBACK_CHECK or config.getoption("markexpr") not in _MARKERS_WITH_ALL_FINDINGS:
        return []
    inventory, scenarios_by_id = options.get_inventory(config), verdicts.load_health_scenarios()
    return [
        other_check
        for other_check, check_scenario in SCENARIOS.items()
        if needs.explain_first_unmet(inventory, needs.parse_needs(scenarios_by_id[check_scenario.id].tags))
    ]


def list_forbidden_kinds(config: pytest.Config, snapshot: Snapshot, kinds: Iterable[str]) -> list[str]:
    """Return the kinds that RBAC forbids in a smoke run. The installed role may predate the scenario."""
    forbidden = [kind for kind in kinds if snapshot.unread.get(kind, "").startswith("forbidden")]
    return forbidden if is_selected(config) else []
