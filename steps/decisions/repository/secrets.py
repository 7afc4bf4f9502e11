"""Repository checks that the bootstrap uses SealedSecrets, and the runtime uses External Secrets."""

from pytest_bdd import scenarios

scenarios("decisions/repository/secrets.feature")
