"""Repository checks that Talos nodes are configured when created, and pull images without the Harbor registry."""

from pytest_bdd import scenarios

scenarios("decisions/repository/nodes.feature")
