"""Shared steps and helpers for checking the cluster bootstraps that this test run performed."""

from collections import Counter
from collections.abc import Sequence

from pytest_bdd import given

from clusterspec.core.findings.ref import Ref
from clusterspec.journeys.wiring import Bootstrap, Target
from clusterspec.probes.outcomes import CannotObserve

BOOTSTRAP = Ref("Bootstrap", "", "")


@given("the platform was bootstrapped from scratch", target_fixture="bootstrap")
def bootstrapped_from_scratch(target: Target, bootstrap_runs: Sequence[Bootstrap]) -> Bootstrap:
    """Return this run's latest bootstrap that started without an existing cluster."""
    fresh_runs = [run for run in bootstrap_runs if run.from_nothing]
    if not fresh_runs:
        raise CannotObserve(
            "a bootstrap from scratch",
            "this run",
            f"{target.name} existed before this run, which has not rebuilt it",
        )
    return fresh_runs[-1]


def get_failed_unit(bootstrap: Bootstrap) -> Ref:
    """Return a reference to the first failed unit, or to the bootstrap if none failed."""
    failed = (phase.unit for phase in bootstrap.phases if str(phase.outcome) != "ready")
    return next((Ref("Unit", "", unit) for unit in failed), BOOTSTRAP)


def list_unit_problems(bootstrap: Bootstrap) -> list[str]:
    """Describe each unit that failed, ran more than once, never ran or was not in the plan.

    Executions are counted per layer, because two layers may each have a unit with the same name.
    """
    run_counts = Counter((phase.layer, phase.unit) for phase in bootstrap.phases)
    names, planned = {unit for _, unit in run_counts}, set(bootstrap.planned)
    return [
        *(
            f"{phase.unit} {phase.outcome}: {phase.detail}"
            for phase in bootstrap.phases
            if str(phase.outcome) != "ready"
        ),
        *(f"{unit} ran {times} times" for (_, unit), times in run_counts.items() if times > 1),
        *(f"{unit} never ran" for unit in sorted(planned - names)),
        *(f"{unit} was not planned" for unit in sorted(names - planned)),
    ]
