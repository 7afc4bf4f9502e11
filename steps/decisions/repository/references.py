"""Repository checks that the rendered manifests have no broken references."""

from pytest_bdd import scenarios

scenarios("decisions/repository/references.feature")
