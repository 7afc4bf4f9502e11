"""Finds the step that decided a scenario's verdict."""

from clusterspec.reports.record.model import Scenario, Step, Verdict


def find_failed_step(scenario: Scenario) -> Step | None:
    """Return the first failed or unknown step. A clean-up is written early but runs last, so it counts last."""
    failed = (step for step in scenario.steps if step.verdict in {Verdict.FAIL, Verdict.UNKNOWN})
    return min(failed, key=lambda step: step.text.startswith("afterwards"), default=None)
