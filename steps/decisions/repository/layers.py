"""Layers: Flux manages neither CoreDNS nor the CNI, and no layer depends on a later one."""

from __future__ import annotations

from pytest_bdd import scenarios

scenarios("decisions/repository/layers.feature")
