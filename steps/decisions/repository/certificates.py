"""Repository checks that Let's Encrypt uses DNS-01, with one switch between staging and production."""

from pytest_bdd import scenarios

scenarios("decisions/repository/certificates.feature")
