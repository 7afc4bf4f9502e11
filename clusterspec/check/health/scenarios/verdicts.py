"""Evaluates the ``@health`` scenarios on a snapshot without pytest, for `clusterspec check`."""

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from datetime import date
from functools import cache
from typing import Any

from gherkin.parser import Parser

from clusterspec.check.health.backups import table
from clusterspec.check.health.scenarios import coverage
from clusterspec.check.health.scenarios.definitions import SCENARIOS
from clusterspec.check.health.scenarios.results import evaluate_scenario
from clusterspec.check.health.settings.acceptance import Acceptance, Sorted
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.core import paths
from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.rule import Check
from clusterspec.core.text import first_line
from clusterspec.reports.record.causes import finding_to_cause
from clusterspec.reports.record.model import Observation, Scenario, Step, Verdict

_TAG = "health"
_VERDICT_WITHOUT_PROBLEMS: Mapping[coverage.Extent, Verdict] = {
    "all": Verdict.PASS,
    "part": Verdict.UNSUPPORTED,
    "none": Verdict.UNSUPPORTED,
    "refused": Verdict.UNSUPPORTED,
    "unknown": Verdict.UNKNOWN,
}


def evaluate_scenarios(
    snapshot: Snapshot, acceptances: Sequence[Acceptance], today: date
) -> tuple[Scenario, ...]:
    """Evaluate every health scenario and return the results."""
    return tuple(_run_scenario(snapshot, check, acceptances, today) for check in SCENARIOS)


def _run_scenario(
    snapshot: Snapshot, check: Check, acceptances: Sequence[Acceptance], today: date
) -> Scenario:
    definition = SCENARIOS[check]
    scenario = load_health_scenarios()[definition.id]
    scenario_coverage = coverage.measure_coverage(snapshot, check)
    if snapshot.namespace and definition.whole_cluster:
        return replace(scenario, verdict=Verdict.UNSUPPORTED, reason=scenario_coverage.why)
    findings = evaluate_scenario(snapshot, check, acceptances, today)
    verdict = Verdict.FAIL if findings.open else _VERDICT_WITHOUT_PROBLEMS[scenario_coverage.extent]
    error = "\n".join(map(str, findings.open)) or scenario_coverage.why
    count = Observation(
        f"number checked ({definition.noun})",
        str(scenario_coverage.judged),
        fact=scenario_coverage.judged,
    )
    observations = (count, *table.build_overviews(snapshot, check))
    first_step, *other_steps = (replace(step, verdict=verdict) for step in scenario.steps)
    steps = (
        replace(first_step, error=error, observed=first_line(error), observations=observations),
        *other_steps,
    )
    evaluated_scenario = replace(
        scenario, verdict=verdict, reason=first_line(error), steps=steps, not_judged=scenario_coverage.gaps
    )
    return with_findings(evaluated_scenario, findings)


def with_findings(scenario: Scenario, findings: Sorted[Finding]) -> Scenario:
    """Return a copy of a scenario result with its problems, warnings and accepted findings filled in."""
    return replace(
        scenario,
        diagnosis=tuple(map(finding_to_cause, findings.open)),
        causes=tuple(dict.fromkeys(finding.reason for finding in findings.open)),
        root=findings.open[0].reason if findings.open else "",
        warnings=tuple(map(finding_to_cause, findings.warnings)),
        accepted=tuple(finding_to_cause(finding, why) for finding, why in findings.accepted),
        matched=tuple(sorted(findings.matched)),
    )


@cache
def load_health_scenarios() -> Mapping[str, Scenario]:
    """Return the ``@health`` scenarios from the feature files, by id."""
    scenarios_by_id: dict[str, Scenario] = {}
    for file in sorted(paths.FEATURES.glob("*/*.feature")):
        if f"@{_TAG}" in file.read_text(encoding="utf-8"):
            feature_scenarios = load_feature_scenarios(file.relative_to(paths.FEATURES).as_posix()).values()
            scenarios_by_id |= {
                scenario.id: scenario for scenario in feature_scenarios if _TAG in scenario.tags
            }
    return scenarios_by_id


def load_feature_scenarios(name: str) -> Mapping[str, Scenario]:
    """Return the scenarios of a feature file, such as "platform/health.feature", by id."""
    file = paths.FEATURES / name
    feature: Any = Parser().parse(file.read_text(encoding="utf-8")).get("feature")
    inherited = Scenario(
        "",
        feature["name"],
        "",
        chapter=file.parent.name,
        feature_file=file.relative_to(paths.ROOT).as_posix(),
        feature_description=_strip_indentation(feature["description"]),
        tags=_tags(feature),
    )
    return {scenario.id: scenario for scenario in _walk_scenarios(feature, inherited)}


def _walk_scenarios(parent: Any, inherited: Scenario) -> Iterator[Scenario]:
    """Yield the scenarios of a feature or of a rule."""
    for child in parent["children"]:
        if rule := child.get("rule"):
            yield from _walk_scenarios(
                rule, replace(inherited, rule=rule["name"], tags=(*inherited.tags, *_tags(rule)))
            )
        elif scenario := child.get("scenario"):
            tags = {*inherited.tags, *_tags(scenario)}
            ids = {tag for tag in tags if tag.startswith("id:")}
            yield replace(
                inherited,
                id="".join(ids).removeprefix("id:"),
                name=scenario["name"],
                description=_strip_indentation(scenario["description"]),
                tags=tuple(sorted(tags - ids)),
                line=scenario["location"]["line"],
                steps=tuple(
                    Step(
                        step["keyword"].strip(), step["text"], Verdict.NOT_RUN, line=step["location"]["line"]
                    )
                    for step in scenario["steps"]
                ),
            )


def _tags(node: Any) -> tuple[str, ...]:
    return tuple(tag["name"].removeprefix("@") for tag in node["tags"])


def _strip_indentation(description: str) -> str:
    return "\n".join(line.strip() for line in description.splitlines())
