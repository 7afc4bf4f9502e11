"""Faults that a scenario injects itself; all are reverted at its end."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import ExitStack

import pytest

from clusterspec.steps.wiring import Inject


class Breaking:
    """Injects faults of the catalogue in one step, and reverts them in another."""

    def __init__(self, inject: Inject, stack: ExitStack) -> None:
        self._inject, self._stack = inject, stack

    def inject(self, fault: str) -> None:
        """Inject a fault, by its slug."""
        self._stack.enter_context(self._inject(fault))

    def revert(self) -> None:
        """Revert all injected faults."""
        self._stack.close()


@pytest.fixture
def breaking(inject: Inject) -> Iterator[Breaking]:
    """Inject faults, and revert those that are left at the end of the scenario."""
    with ExitStack() as stack:
        yield Breaking(inject, stack)
