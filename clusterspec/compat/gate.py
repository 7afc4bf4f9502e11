"""Backward compatibility: the upgrade gate API that the `nightly` package used to provide.

The gate is now implemented in `verify.gate`.
"""

# ruff: noqa: PLC0415 - avoids an import cycle: `verify` imports `nightly.command`, which loads this module

from __future__ import annotations

import functools
import inspect
from collections.abc import Callable
from typing import TYPE_CHECKING, Any

from clusterspec.compat.keywords import formerly
from clusterspec.reports.model import Cause, Run, Scenario, Step

if TYPE_CHECKING:
    from clusterspec.nightly.configuration import NightlyConfig
    from clusterspec.nightly.outcome import Outcome
    from clusterspec.reports.past import PastRun


def with_step(run: Callable[..., Any]) -> Callable[..., Any]:
    """Wrap `nightly.command.run` so that it still accepts `step`, the phase of the upgrade gate to run.

    The call goes to `verify.gate.run` if `step` is set, unless the `test` or `first` option is set as well.
    """

    @functools.wraps(run)
    def call(
        config: NightlyConfig, *, step: str | None = None, test: bool = False, first: bool = False
    ) -> Any:
        if not step or test or first:
            return run(config, test=test, first=first)
        from clusterspec.verify import gate

        return gate.run(config, step)

    vars(call)["__signature__"] = inspect.signature(call, follow_wrapped=False)
    return formerly(order="config")(call)


def compared(then: PastRun, now: PastRun) -> tuple[Outcome, str]:
    """Evaluate an upgrade from the summaries of the run before it (`then`) and the run after it (`now`)."""
    from clusterspec.verify import gate

    return gate.evaluate_upgrade(_run(then), _run(now))


def _run(past: PastRun) -> Run:
    """Expand a run summary into the minimal `Run` that the upgrade gate can evaluate."""
    scenarios = (
        Scenario(
            scenario,
            "",
            past.names[scenario],
            verdict,
            reason=verdict.value,
            tags=("planned",) if verdict.value == "planned" else (),
            steps=(Step(keyword="Then", text=past.names[scenario], verdict=verdict),),
            diagnosis=tuple(
                Cause(finding.object, finding.reason)
                for finding in past.findings
                if scenario in finding.scenarios
            ),
        )
        for scenario, verdict in past.verdicts.items()
    )
    return Run(
        past.id, past.cluster, past.target, past.started, finished=past.started, scenarios=(*scenarios,)
    )
