"""Findings that the inventory accepts fail no scenario."""

from __future__ import annotations

from collections.abc import Iterable
from datetime import UTC, datetime
from typing import Protocol

import pytest

from clusterspec.health import accept
from clusterspec.health.acceptance import ACCEPTED
from clusterspec.inventory import Planned
from clusterspec.probes.findings import Finding
from clusterspec.steps.vocabulary.record import Recorder


class Unaccepted(Protocol):
    """Applies the tables ``[[accepted]]`` of the inventory."""

    def __call__(self, findings: Iterable[Finding]) -> list[Finding]:
        """Return the findings that count; record each other one, once."""
        ...


@pytest.fixture
def unaccepted(inventory: Planned, record: Recorder) -> Unaccepted:
    """``no_findings(unaccepted(found))``."""
    recorded = set[tuple[str, str]]()

    def call(findings: Iterable[Finding]) -> list[Finding]:
        found = accept(findings, inventory.accepted, datetime.now(UTC).date())
        for one, why in found.accepted:
            if (one.object, one.reason) not in recorded:
                recorded.add((one.object, one.reason))
                # As text: a recorded finding would be named as a cause.
                record(ACCEPTED, f"{one.object}: {one.reason} ({why})")
        return list(found.open)

    return call
