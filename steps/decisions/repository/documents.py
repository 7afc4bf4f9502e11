"""Repository checks that the documentation contains no outdated IP addresses and no links to missing files."""

from pytest_bdd import scenarios

scenarios("decisions/repository/documents.feature")
