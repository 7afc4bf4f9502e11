"""Filter out the findings that the inventory accepts, so that they do not fail a scenario."""

from collections.abc import Iterable
from typing import Protocol

import pytest

from clusterspec.core.findings.finding import Finding
from clusterspec.journeys.shared.record import FINDINGS_FILTER


class DropAccepted(Protocol):
    """Applies the tables ``[[accepted]]`` of the inventory."""

    def __call__(self, findings: Iterable[Finding]) -> list[Finding]:
        """Return the findings that should fail the scenario, and record each of the others once."""
        ...


@pytest.fixture
def unaccepted() -> DropAccepted:
    """Return the filter, for steps that need the remaining findings as a list.

    `no_findings` and polling helpers such as `eventually` apply the filter automatically.
    """
    return lambda findings: list(FINDINGS_FILTER.get()(findings))
