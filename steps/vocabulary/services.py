"""The namespaces of services that an inventory may lack."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Protocol

import pytest

from clusterspec.inventory import Planned
from clusterspec.steps.wiring import SayUnsupported


class NamespacesOf(Protocol):
    """Finds the namespaces of services."""

    def __call__(self, *services: str) -> Mapping[str, str]:
        """Return the namespace of each of these that the inventory has, by the service's name."""
        ...


@pytest.fixture
def namespaces_of(inventory: Planned, unsupported: SayUnsupported) -> NamespacesOf:
    """Find the namespaces of services; if the inventory has none of them, the scenario is *unsupported*."""

    def namespaces(*services: str) -> Mapping[str, str]:
        by_service = {
            name: inventory.services[name].namespace for name in services if name in inventory.services
        }
        return by_service or unsupported(f"the inventory has no [services] of these: {', '.join(services)}")

    return namespaces
