"""Passes the cluster snapshot of ``clusterspec check --network`` to the pytest run that the command starts.

The command and pytest therefore report the same cluster state. That pytest run has no workers, so the data stays in
the memory of one process.
"""

from __future__ import annotations

from dataclasses import dataclass
from typing import TYPE_CHECKING

import pytest

from clusterspec.probes.cluster.list_cache import ListCache
from clusterspec.reports.record.model import Scenario
from clusterspec.runner.collection import scenarios

if TYPE_CHECKING:  # A dataclass would resolve a lazy import at once.
    from clusterspec.check.health.snapshot import Snapshot
    from clusterspec.verify.changes import Fingerprint

_KEY = pytest.StashKey["SnapshotHandover"]()


@dataclass(frozen=True, eq=False)
class SnapshotHandover:
    """A pytest plugin that carries the data that the command has already read.

    Attributes:
        fingerprint: A summary of the cluster's desired state, used to detect changes between runs.
        lists: The cached responses of API list requests.
        decided: The scenarios that the command has already evaluated, which pytest must not run again.

    """

    snapshot: Snapshot
    fingerprint: Fingerprint
    lists: ListCache
    decided: tuple[Scenario, ...]

    def pytest_configure(self, config: pytest.Config) -> None:
        """Store this object in the pytest configuration."""
        config.stash[_KEY] = self

    def pytest_collection_modifyitems(self, items: list[pytest.Item]) -> None:
        """Remove the scenarios that already have a verdict."""
        evaluated_ids = {scenario.id for scenario in self.decided}
        evaluated_items = {
            item
            for item in scenarios.filter_scenarios(items)
            if str(scenarios.get_name(item)) in evaluated_ids
        }
        items[:] = [item for item in items if item not in evaluated_items]


def get_handover(config: pytest.Config) -> SnapshotHandover | None:
    """Return the data passed by ``clusterspec check --network``, or None in any other run."""
    return config.stash.get(_KEY, None)
