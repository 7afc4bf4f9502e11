"""What ``clusterspec check --network`` hands to its run of pytest, so that one report describes one moment.

That run has no workers, so all of it stays in the memory of one process.
"""

from __future__ import annotations

from dataclasses import dataclass

import pytest

from clusterspec.changes import Fingerprint
from clusterspec.health.snapshot import Snapshot
from clusterspec.probes.cluster.list_cache import ListCache
from clusterspec.reports.model import Scenario
from clusterspec.runner import scenarios

_KEY = pytest.StashKey["Handover"]()


@dataclass(frozen=True, eq=False)
class Handover:
    """A plugin. lists: those of the snapshot, for the probes. decided: the scenarios that have their verdict."""

    snapshot: Snapshot
    fingerprint: Fingerprint
    lists: ListCache
    decided: tuple[Scenario, ...]

    def pytest_configure(self, config: pytest.Config) -> None:
        """Let `of` find it."""
        config.stash[_KEY] = self

    def pytest_collection_modifyitems(self, items: list[pytest.Item]) -> None:
        """No scenario is decided twice."""
        decided = {scenario.id for scenario in self.decided}
        left_out = {item for item in scenarios.among(items) if str(scenarios.name(item)) in decided}
        items[:] = [item for item in items if item not in left_out]


def of(config: pytest.Config) -> Handover | None:
    """Return what this run was handed; None in any other run."""
    return config.stash.get(_KEY, None)
