"""Load the scenarios that restore the platform's backups. Their steps are in `vocabulary/restores.py`."""

from pytest_bdd import scenarios

scenarios("storage/restore.feature")
