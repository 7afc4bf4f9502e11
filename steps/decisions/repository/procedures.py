"""Repository checks that the documentation describes recovery and the deadlock of ReadWriteOnce volumes."""

from pytest_bdd import scenarios

scenarios("decisions/repository/procedures.feature")
