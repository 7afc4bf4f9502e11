"""The registry of application adapters, keyed by their names in the inventory."""

from __future__ import annotations

import importlib
from typing import TYPE_CHECKING

from clusterspec import applications

if TYPE_CHECKING:
    from collections.abc import Mapping

    from clusterspec.applications.application import Application

APPLICATIONS: Mapping[str, Application] = {
    name: importlib.import_module(f"{applications.__name__}.{name}").APPLICATION
    for name in applications.NAMES
}
