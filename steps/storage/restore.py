"""The platform's data can be restored. The steps are the shared ones of `vocabulary/restores.py`."""

from pytest_bdd import scenarios

scenarios("storage/restore.feature")
