"""Look up the namespaces of platform services, such as Vault, in the inventory's `[services]` table."""

from collections.abc import Mapping
from typing import Protocol

import pytest

from clusterspec.journeys.wiring import StopAsUnsupported
from clusterspec.target.inventory import Inventory


class NamespacesOf(Protocol):
    """Finds the namespaces of services."""

    def __call__(self, *services: str) -> Mapping[str, str]:
        """Map each service name to its namespace, skipping services that the inventory does not list."""
        ...


@pytest.fixture
def namespaces_of(inventory: Inventory, unsupported: StopAsUnsupported) -> NamespacesOf:
    """Find the namespaces of services; if the inventory has none of them, the scenario is *unsupported*."""

    def namespaces(*services: str) -> Mapping[str, str]:
        by_service = {
            name: inventory.services[name].namespace for name in services if name in inventory.services
        }
        return by_service or unsupported(
            f"the inventory has no [services] entry for any of: {', '.join(services)}"
        )

    return namespaces
