"""Repository checks of MetalLB's address pools, and of the Tailscale subnet route that must cover them."""

from pytest_bdd import scenarios

scenarios("decisions/repository/addresses.feature")
