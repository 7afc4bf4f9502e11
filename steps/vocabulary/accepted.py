"""Findings that the inventory accepts fail no scenario."""

from __future__ import annotations

from collections.abc import Iterable
from typing import Protocol

import pytest

from clusterspec.findings.finding import Finding
from clusterspec.steps.vocabulary.record import COUNTING


class Unaccepted(Protocol):
    """Applies the tables ``[[accepted]]`` of the inventory."""

    def __call__(self, findings: Iterable[Finding]) -> list[Finding]:
        """Return the findings that count; record each other one, once."""
        ...


@pytest.fixture
def unaccepted() -> Unaccepted:
    """``unaccepted(found)``, for a step that goes on with them; `no_findings` and the waits do this themselves."""
    return lambda findings: list(COUNTING.get()(findings))
