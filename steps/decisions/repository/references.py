"""What the repository renders can be applied, and does what it says."""

from __future__ import annotations

from pytest_bdd import scenarios

scenarios("decisions/repository/references.feature")
