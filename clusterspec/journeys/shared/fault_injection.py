"""Let a scenario break the cluster on purpose by injecting named faults, which are reverted afterwards."""

from collections.abc import Iterator
from contextlib import ExitStack

import pytest

from clusterspec.journeys.wiring import InjectFault


class ActiveFaults:
    """Keeps injected faults active across steps, so that one step can inject a fault and another can revert it."""

    def __init__(self, inject: InjectFault, stack: ExitStack) -> None:
        self._inject, self._stack = inject, stack

    def inject(self, fault: str) -> None:
        """Inject the fault with this name in the fault catalogue, such as "registry_down"."""
        self._stack.enter_context(self._inject(fault))

    def revert(self) -> None:
        """Revert all injected faults."""
        self._stack.close()


@pytest.fixture
def breaking(inject: InjectFault) -> Iterator[ActiveFaults]:
    """Inject faults, and revert those that are left at the end of the scenario."""
    with ExitStack() as stack:
        yield ActiveFaults(inject, stack)
