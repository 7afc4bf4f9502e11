"""The fixtures that only users' steps still ask for. `plugin.py` registers this module."""

from __future__ import annotations

import importlib
from typing import Any

import pytest

from clusterspec.probes.cluster.kubeapi import Api


@pytest.fixture
def listing(api: Api) -> Any:
    """The platform's objects; each kind is listed once in a scenario."""
    return importlib.import_module("clusterspec.compat.listings").Listing(api)
