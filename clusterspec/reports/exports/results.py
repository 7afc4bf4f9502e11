"""Renders ``results.json``, the machine-readable result of a run. Its schema is ``results.schema.json``.

The JSON keys are a stable interface, and the schema describes each of them.
"""

import json
from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path
from typing import Any

from clusterspec.core.redaction.redactor import Redactor
from clusterspec.core.state.formats import Format
from clusterspec.reports.evaluation import findings, roadmap, roots
from clusterspec.reports.evaluation.digest import build_digest
from clusterspec.reports.evaluation.pins import NOT_RUN_YET, UNSUPPORTED, count_pinned
from clusterspec.reports.evaluation.run_evaluation import (
    RunEvaluation,
    ScenarioResult,
    evaluate_run,
    profiles_for_tags,
)
from clusterspec.reports.evaluation.states import StateTable, build_table
from clusterspec.reports.exports import brief
from clusterspec.reports.record import codec
from clusterspec.reports.record.model import Pin, Run, Scenario, Verdict
from clusterspec.reports.record.past import PastRun, parse_summary

SCHEMA_FILE = Path(__file__).with_name("results.schema.json")
VERSION = 1
FORMAT = Format("file of results", VERSION)


def render(run: Run, judged: RunEvaluation, _folder: Path, _redactor: Redactor) -> str:
    """Return the text of ``results.json``."""
    return json.dumps(build_document(run, judged), indent=1, ensure_ascii=False) + "\n"


def build_document(run: Run, judged: RunEvaluation) -> dict[str, Any]:
    """Return the content of ``results.json`` as JSON values."""
    lines = roadmap.build_document(run, judged, get_table(run, judged))
    return {**judged.derived(_describe_run, run), "roadmap": lines}


def describe_next_steps(run: Run, judged: RunEvaluation) -> str:
    """Return whether the first section of the run's roadmap is done, or "" if the run does not report it."""
    lines = roadmap.evaluate_lines(run, judged, get_table(run, judged)) if run.roadmap else ()
    section = roadmap.find_next_steps(run, lines)
    return f"Roadmap, {section.sentence}" if section else ""


def get_table(run: Run, judged: RunEvaluation) -> StateTable:
    """Return the state of the cluster with this run's results."""
    return judged.derived(_build_table, run)


def summarize(run: Run, judged: RunEvaluation) -> PastRun:
    """Return the run as the history has it."""
    return replace(parse_summary(judged.derived(_describe_run, run)), folder=".")


def summarize_origin(run: Run) -> PastRun:
    """Return a summary that only says which cluster a run has tested."""
    header = replace(run, scenarios=(), pins={}, phases=(), objects={})
    return summarize(header, evaluate_run(header))


def _build_table(run: Run, judged: RunEvaluation) -> StateTable:
    summary = summarize(run, judged)
    return build_table((*judged.later, *([summary] if summary.verdicts else []), *judged.before.runs))


def _describe_run(run: Run, judged: RunEvaluation) -> dict[str, Any]:
    """Return all of ``results.json`` except the roadmap, which also depends on other runs."""
    recorded = {result.scenario.id for result in judged.results}
    baseline_run, root_causes = judged.changes.since, roots.group_by_root_cause(run, judged)
    return {
        "schema": VERSION,
        "run_id": run.id,
        "cluster": run.cluster,
        "target": run.target,
        "provider": run.provider,
        "identity": run.identity,
        "predecessors": list(run.predecessors),
        "namespace": run.namespace or None,
        "selection": run.selection,
        "suites": list(run.suites),
        "unselected": {name: profile for name, profile in run.unselected.items() if name not in recorded},
        "start": run.started,
        "duration": codec.to_json(run.seconds),
        "finished": run.is_complete,
        "verdict": judged.verdict.value,
        "red": judged.red,
        "sentence": judged.sentence,
        "why_red": list(judged.why_red),
        "attention": list(judged.attention),
        "counts": {verdict.value: judged.counts[verdict] for verdict in Verdict},
        "expected": count_pinned(run),
        "brief": brief.build_document(build_digest(run, judged)),
        **({"items": codec.to_json(run.conclusion.items)} if run.conclusion else {}),
        "phases": [
            {
                "build": phase.build,
                "layer": phase.layer,
                "unit": phase.unit,
                "start": phase.started,
                "seconds": codec.to_json(phase.seconds),
                "outcome": phase.outcome,
                "detail": phase.detail,
            }
            for phase in run.phases
        ],
        "scenarios": [
            _encode_scenario(result, run.pins.get(result.scenario.id)) for result in judged.results
        ],
        "causes": [
            {
                "slug": known_cause.incident.slug,
                "seen": known_cause.seen,
                "cause": known_cause.incident.cause,
                "scenarios": [scenario.id for scenario in known_cause.scenarios],
            }
            for known_cause in judged.causes
        ],
        "roots": [
            {
                "slug": root.incident.slug if root.incident else "",
                "title": root.title,
                "advice": root.incident.cure if root.incident else "",
                "reproduce": root.command,
                "shown": [result.scenario.id for result in root.shown],
                "consequences": [result.scenario.id for result in root.consequences],
                "clean_ups": root.clean_ups,
                "certainty": root.certainty,
                "cause": codec.to_json(root.cause),
            }
            for root in root_causes
        ],
        "also_broken": [codec.to_json(cause) for cause in roots.find_unrelated_problems(judged, root_causes)],
        "unsupported": {capability: list(names) for capability, names in judged.unsupported.items()},
        "stand_ins": [codec.to_json(substitute) for substitute in run.stand_ins],
        "facts": codec.to_json(run.facts),
        "versions": dict(run.versions),
        "settings": dict(run.settings),
        "objects": dict(run.objects),
        "faults": list(run.faults),
        "changes": {
            "since": baseline_run.id if baseline_run else None,
            "broke": list(judged.changes.broke),
            "appeared": list(judged.changes.appeared),
            "vanished": list(judged.changes.vanished),
            "recovered": list(judged.changes.recovered),
            "versions": list(judged.changes.versions),
            "settings": list(judged.changes.settings),
            "objects": list(judged.changes.objects),
            "findings": findings.encode_comparison(judged.changes.findings),
        },
    }


def iter_wait_times(scenario: Scenario) -> Iterator[tuple[str, float, float]]:
    """Yield the name, the seconds waited and the timeout (0 if none) of each wait in a scenario.

    A wait with a timeout is named after its step, because the observation's text may contain a name that differs in
    every run.
    """
    for step in scenario.steps:
        waits_with_timeout = [observation for observation in step.observations if observation.within]
        if waits_with_timeout:
            slowest = max(waits_with_timeout, key=lambda observation: observation.waited / observation.within)
            yield step.text, slowest.waited, slowest.within
        yield from (
            (observation.what, observation.waited, 0.0)
            for observation in step.observations
            if observation.waited and not observation.within
        )


def _encode_scenario(result: ScenarioResult, pin: Pin | None) -> dict[str, Any]:
    scenario = result.scenario
    is_ruled_out = pin is not None and pin.expected == UNSUPPORTED and pin.why != NOT_RUN_YET
    return {
        "id": scenario.id,
        "chapter": scenario.chapter,
        "feature": scenario.feature,
        "feature_file": scenario.feature_file,
        "name": scenario.name,
        "tags": list(scenario.tags),
        "profiles": list(profiles_for_tags(scenario.tags)),
        "verdict": result.verdict.value,
        "planned_passes": result.planned_passes,
        "excused": result.known or (is_ruled_out and result.verdict is Verdict.UNSUPPORTED),
        "start": scenario.started,
        "seconds": codec.to_json(scenario.seconds),
        "reason": result.reason,
        "expected": result.expected,
        "observed": result.observed,
        "vantage": result.vantage,
        "incidents": list(scenario.incidents),
        "causes": list(scenario.causes),
        "diagnosis": [codec.to_json(finding) for finding in scenario.diagnosis],
        "warnings": [codec.to_json(finding) for finding in scenario.warnings],
        "accepted": [codec.to_json(finding) for finding in scenario.accepted],
        "not_judged": [
            {"count": gap.count, "what": gap.what, "why": gap.why, "names": list(gap.names)}
            for gap in scenario.not_judged
        ],
        "findings": [codec.to_json(finding) for finding in scenario.findings],
        "measures": [
            {"what": what, "seconds": codec.to_json(seconds), "within": codec.to_json(within)}
            for what, seconds, within in iter_wait_times(scenario)
        ],
    }
