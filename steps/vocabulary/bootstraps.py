"""The bootstraps of this run."""

from __future__ import annotations

from collections.abc import Sequence

from pytest_bdd import given

from clusterspec.probes.outcomes import CannotObserve
from clusterspec.steps.wiring import Bootstrap, Target


@given("the platform was bootstrapped from scratch", target_fixture="bootstrap")
def bootstrapped_from_scratch(target: Target, bootstrap_runs: Sequence[Bootstrap]) -> Bootstrap:
    """Return the latest bootstrap from scratch of this run."""
    found = [run for run in bootstrap_runs if run.from_nothing]
    if not found:
        raise CannotObserve(
            "a bootstrap from scratch", "this run", f"{target.name} existed before: destroy it"
        )
    return found[-1]
