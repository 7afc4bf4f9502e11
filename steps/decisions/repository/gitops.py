"""Repository checks that Flux applies Kustomizations in dependency order."""

from pytest_bdd import scenarios

scenarios("decisions/repository/gitops.feature")
