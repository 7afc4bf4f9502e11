"""Repository checks that the secondary DNS server on the public VPS pulls the zone by AXFR, without NOTIFY."""

from pytest_bdd import scenarios

scenarios("decisions/repository/names.feature")
