"""The data could be brought back."""

from __future__ import annotations

from pytest_bdd import scenarios, then

from clusterspec.steps.vocabulary.record import no_findings
from clusterspec.steps.wiring import Unhealthy

scenarios("risks/data.feature")


@then("every backup is recent, has its source and its destination, and none is gone")
def backups_work(unhealthy: Unhealthy) -> None:
    no_findings(unhealthy("backups"))
