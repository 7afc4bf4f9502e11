"""Repository checks that the rendered manifests have no broken references."""

from __future__ import annotations

from pytest_bdd import scenarios

scenarios("decisions/repository/references.feature")
