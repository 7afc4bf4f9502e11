"""Suggests a harmless alternative when a run is refused or cannot test the bootstrap."""

from collections.abc import Collection

import pytest

from clusterspec.reports.record.model import Run, Verdict
from clusterspec.runner import options
from clusterspec.target.advice import THROWAWAY_ADVICE
from clusterspec.target.inventory.problem import UserError


def describe_refusal(config: pytest.Config, problem: UserError, phases: Collection[str]) -> str:
    """Return a refusal message with the non-disruptive option first. The disruptive scenarios are in `phases`."""
    if options.get_settings(config).faults:
        safe_advice = "to disrupt nothing, leave out --fault" + (
            " and use `-m conformance`" if phases else ""
        )
    elif set(phases) == {"bootstrap"}:
        safe_advice = THROWAWAY_ADVICE
    else:
        safe_advice = "to run only the scenarios that disrupt nothing, use `-m conformance`"
    if options.format_command_line(config).startswith("clusterspec "):
        safe_advice = safe_advice.replace("`-m conformance`", "`--profile conformance`")
    return f"{problem.says}\n  to do: {safe_advice}\n  or: {problem.change}"


def advise_after_run(config: pytest.Config, run: Run) -> str:
    """Return the next step if the user selected the bootstrap and a real cluster supported none of it; else ""."""
    verdicts = {scenario.verdict for scenario in run.scenarios if "bootstrap" in scenario.tags}
    if (
        verdicts != {Verdict.UNSUPPORTED}
        or "bootstrap" not in str(config.getoption("markexpr"))
        or run.provider in {"lab", "throwaway"}
    ):
        return ""
    return f"No bootstrap scenario ran on {run.cluster}. Next: {THROWAWAY_ADVICE}."
