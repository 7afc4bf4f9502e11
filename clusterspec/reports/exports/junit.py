"""Renders ``junit.xml``, the run's results for CI servers.

JUnit has four outcomes for six verdicts: ``fail`` is a failure, ``unknown`` and ``not-run`` are errors, and
``planned`` and ``unsupported`` are skipped, with the reason. Each reason why the run as a whole fails becomes a
test case of its own, so that no CI server shows an interrupted run as passed. So does each item of a conclusion; a
failed scenario that the conclusion does not count is then skipped.
"""

# junitparser annotates only some of its parameters.
# pyright: basic

from dataclasses import replace
from pathlib import Path

from junitparser import Error, Failure, JUnitXml, Properties, Property, Skipped, TestCase, TestSuite

from clusterspec.core.redaction.redactor import Redactor
from clusterspec.core.text import first_line, format_duration, sanitize_text
from clusterspec.reports.evaluation.run_evaluation import RunEvaluation, ScenarioResult
from clusterspec.reports.record.model import Conclusion, Item, Run, Scenario, Step, Verdict

_OUTCOMES = {
    Verdict.FAIL: Failure,
    Verdict.UNKNOWN: Error,
    Verdict.NOT_RUN: Error,
    Verdict.PLANNED: Skipped,
    Verdict.UNSUPPORTED: Skipped,
}


def render(run: Run, judged: RunEvaluation, _folder: Path, _redactor: Redactor) -> str:
    """Render a run and its evaluation (``judged``), with a test suite per feature and a test case per scenario."""
    results = judged.results
    if conclusion := run.conclusion:
        items = conclusion.items
        if judged.red and not any(item.verdict.red for item in items):
            items += (Item("verdict", Verdict.UNKNOWN, conclusion.headline),)
        names = {item.name for item in items}
        results = [_apply_conclusion(one, conclusion) for one in results if one.scenario.id not in names]
    else:
        verdict = Verdict.FAIL if judged.verdict is Verdict.FAIL else Verdict.UNKNOWN
        items = [Item(f"reason {number}", verdict, one) for number, one in enumerate(judged.run_reasons, 1)]
    suites: dict[tuple[str, str], list[TestCase]] = {}
    for item in items:
        suites.setdefault(("", "The run itself"), []).append(_make_item_case(item))
    for result in results:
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


def _apply_conclusion(result: ScenarioResult, conclusion: Conclusion) -> ScenarioResult:
    """Give a red scenario the verdict that it has in the conclusion."""
    if not result.red:
        return result
    for entries, verdict in ((conclusion.problems, Verdict.FAIL), (conclusion.unobserved, Verdict.UNKNOWN)):
        if any(result.scenario.id in entry.scenarios for entry in entries):
            return replace(result, verdict=verdict)
    return replace(result, known=True)


def _make_item_case(item: Item) -> TestCase:
    case = TestCase(sanitize_text(item.name), "run", 0.0)
    if item.verdict in _OUTCOMES:
        _add_outcome(case, item.verdict, item.evidence, f"{item.evidence}\n{item.next_step}".rstrip())
    else:
        case.system_out = sanitize_text(item.evidence)
    return case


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
    if result.known:
        reason = f"It does not count for the verdict: {result.reason}"
        _add_outcome(case, Verdict.UNSUPPORTED, reason, _format_details(result))
    elif result.verdict in _OUTCOMES:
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
