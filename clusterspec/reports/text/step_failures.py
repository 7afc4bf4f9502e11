"""Describes what failed Gherkin steps observed. Reports print this text above the diagnosed cause.

Also defines `StepFailed`, the fallback rule for a failed step that does not name a rule of its own.
"""

from collections.abc import Iterable

from clusterspec.core import text
from clusterspec.core.findings.rule import Rule
from clusterspec.reports.evaluation.scenario_result import ScenarioResult
from clusterspec.reports.record.model import Cause
from clusterspec.reports.text import page_failure
from clusterspec.reports.text.observed import introduce_value

STEP_FAILED = Rule(
    "StepFailed",
    summary="A step failed, no specific rule applies, and no root cause was confirmed. The finding's object is "
    "`Scenario ID`.",
    remediation="Compare the observed value with the value that the step expects.",
    failing="A plain `assert` fails in one of your own steps.",
    harmless="The step fails because of a crashing pod, which is reported under its own rule.",
)


def describe_failure(result: ScenarioResult) -> str:
    """Return why a scenario failed.

    For a wait that timed out, earlier releases recorded only the expected value as the reason, so the observed value
    is added here.
    """
    if result.reason.lower().startswith("expected: ") and result.observed:
        return text.ensure_full_stop(
            f"{introduce_value(result.observed, 'Observed')}; expected: {result.expected}"
        )
    return result.reason


def list_observations(results: Iterable[ScenarioResult], cause: Cause | None) -> tuple[str, ...]:
    """Return "scenario id: observation" for each distinct failure.

    A failure is omitted if its step reported ``cause`` directly, because the report would print the same text twice.
    """
    ids_by_observation: dict[str, list[str]] = {}
    for result in results:
        has_failed_step = any(step.error for step in result.scenario.steps)
        if has_failed_step and not (cause and _is_own_finding(cause, result)):
            ids_by_observation.setdefault(describe_failure(result), []).append(result.scenario.id)
    return tuple(
        f"{text.join_with_and(ids, 2)}: {observation}" for observation, ids in ids_by_observation.items()
    )


def _is_own_finding(cause: Cause, result: ScenarioResult) -> bool:
    """Tell whether the step itself reported the cause, rather than a later diagnosis.

    `step.blamed` is the object that a failed step named as broken, and `cause.blamed` marks a cause that consists
    only of such a statement. `scenario.findings` are the violations that a repository check reported.
    """
    scenario = result.scenario
    if scenario.findings:
        return True
    if cause.blamed and page_failure.summarize_journey(scenario, cause):
        return True  # the scenarios of one such cause have the same observation
    if cause.blamed:
        return any(step.blamed and step.blamed.message == cause.message for step in scenario.steps)
    # A step that fails with findings lists them. Each is printed as a cause, or as a part of one.
    step_output = "\n".join(f"{step.error}\n{step.observed}" for step in scenario.steps if step.error)
    return any(f"{finding.object}: {finding.reason}" in step_output for finding in scenario.diagnosis)
