"""Renders ``junit.xml``, the run's results for CI servers.

JUnit has four outcomes for six verdicts: ``fail`` is a failure, ``unknown`` and ``not-run`` are errors, and
``planned`` and ``unsupported`` are skipped, with the reason. Each reason why the run as a whole fails becomes a
test case of its own, so that no CI server shows an interrupted run as passed.
"""

# junitparser annotates only some of its parameters.
# pyright: basic

from pathlib import Path

from junitparser import Error, Failure, JUnitXml, Properties, Property, Skipped, TestCase, TestSuite

from clusterspec.redaction.redactor import Redactor
from clusterspec.reports.model import Run, Scenario, Step, Verdict
from clusterspec.reports.run_evaluation import RunEvaluation, ScenarioResult
from clusterspec.text import first_line, format_duration, sanitize_text

_OUTCOMES = {
    Verdict.FAIL: Failure,
    Verdict.UNKNOWN: Error,
    Verdict.NOT_RUN: Error,
    Verdict.PLANNED: Skipped,
    Verdict.UNSUPPORTED: Skipped,
}


def render(run: Run, judged: RunEvaluation, _folder: Path, _redactor: Redactor) -> str:
    """Render a run and its evaluation (``judged``), with a test suite per feature and a test case per scenario."""
    suites: dict[tuple[str, str], list[TestCase]] = {}
    for number, reason in enumerate(judged.run_reasons, start=1):
        case = TestCase(f"reason {number}", "run", 0.0)
        _add_outcome(case, Verdict.UNKNOWN, reason, reason)
        suites.setdefault(("", "The run itself"), []).append(case)
    for result in judged.results:
        suites.setdefault((result.scenario.feature_file, result.scenario.feature), []).append(
            _make_test_case(result)
        )
    document = JUnitXml(f"{run.cluster} ({run.target})")
    for (_, name), cases in suites.items():
        suite = TestSuite(sanitize_text(name))
        suite.timestamp = sanitize_text(run.started.removesuffix("Z"))
        suite.extend(cases)
        document.append(suite)
    document.update_statistics()
    return f'<?xml version="1.0" encoding="utf-8"?>\n{document.tostring().decode()}\n'


def _make_test_case(result: ScenarioResult) -> TestCase:
    scenario = result.scenario
    file = scenario.feature_file.removeprefix("features/").removesuffix(".feature")
    case = TestCase(
        sanitize_text(scenario.name), sanitize_text(file.replace("/", ".")), round(scenario.seconds, 3)
    )
    properties = Properties()
    for name, value in (
        ("verdict", result.verdict.value),
        ("id", scenario.id),
        *(("tag", tag) for tag in scenario.tags),
    ):
        properties.add_property(Property(name, sanitize_text(value)))
    case.append(properties)
    if result.verdict in _OUTCOMES:
        _add_outcome(case, result.verdict, result.reason, _format_details(result))
    case.system_out = sanitize_text("\n".join(map(_format_step, scenario.steps)))
    return case


def _add_outcome(case: TestCase, verdict: Verdict, reason: str, details: str) -> None:
    outcome = _OUTCOMES[verdict](sanitize_text(first_line(reason, 1000)), verdict.value)
    outcome.text = sanitize_text(details)
    case.append(outcome)


def _format_details(result: ScenarioResult) -> str:
    fields = {"expected": result.expected, "observed": result.observed, "from": result.vantage}
    return "\n".join(
        [
            result.reason,
            *(f"{name}: {value}" for name, value in fields.items() if value),
            *_format_causes(result.scenario),
            *(step.error for step in result.scenario.steps if step.error),
        ]
    )


def _format_causes(scenario: Scenario) -> list[str]:
    """Return a line for each cause of a failure, labelled "suspect" if no observation confirms the cause."""
    suspected, confirmed = set[str](), set[str]()
    for cause in scenario.diagnosis:
        names = suspected if cause.suspect else confirmed
        names.update((cause.name, cause.reason))
    suspects = suspected - confirmed
    return [f"{'suspect' if name in suspects else 'known cause'}: {name}" for name in scenario.causes]


def _format_step(step: Step) -> str:
    lines = [f"{step.keyword} {step.text} - {step.verdict.value}, {format_duration(step.seconds)}"]
    for observation in step.observations:
        vantage = f" (from {observation.vantage})" if observation.vantage else ""
        lines.append(f"    {observation.at} {observation.what}: {observation.value}{vantage}")
    return "\n".join(lines)
