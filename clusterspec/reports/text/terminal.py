"""Formats the difference between two runs, and the failure history of a scenario, for the terminal."""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import Any

from clusterspec.core import text
from clusterspec.reports.evaluation import changes, trends
from clusterspec.reports.evaluation.findings import is_among
from clusterspec.reports.evaluation.states import build_table
from clusterspec.reports.record import chapters
from clusterspec.reports.record.model import RED, Incident, Verdict
from clusterspec.reports.record.past import PastRun

_SYMBOL_BY_VERDICT = {
    Verdict.PASS: ".",
    Verdict.FAIL: "x",
    Verdict.UNKNOWN: "?",
    Verdict.NOT_RUN: "-",
    Verdict.PLANNED: "p",
    Verdict.UNSUPPORTED: "u",
}
_RUNS_PER_LINE = 30
_MAX_HISTORY_LINES = 3
_SCENARIOS_PER_CAUSE = 5


def format_comparison(
    then: PastRun, now: PastRun, incidents: Mapping[str, Incident], objects: Sequence[str] | None = None
) -> str:
    """Format the differences between an earlier run (``then``) and a later run (``now``).

    ``objects`` lists the changes between the two runs' snapshots of the cluster's desired state, if available.
    """
    names = {**then.names, **now.names}

    def format_names(ids: Iterable[str]) -> list[str]:
        return [f"{names[scenario_id]}  [{scenario_id}]" for scenario_id in ids]

    broke = changes.find_flipped(then.verdicts, now.verdicts, green=False)
    causes = {scenario_id: now.causes.get(scenario_id, "") for scenario_id in broke}
    findings = changes.compare_run_findings(then, now)
    parts = {
        "New findings": [*map(str, findings.new)],
        "Resolved findings": [*map(str, findings.mended)],
        "Findings that only one run checked for": [*map(str, findings.unknown)],
        "Broke": [*_format_by_cause(causes, names, incidents)],
        "Recovered": format_names(changes.find_flipped(then.verdicts, now.verdicts, green=True)),
        "New scenarios": format_names(name for name in now.verdicts if not then.has_in_specification(name)),
        "Removed scenarios": format_names(
            scenario_id for scenario_id in then.verdicts if scenario_id not in now.verdicts
        ),
        "Versions": changes.diff_versions(then, now),
        "Inventory": changes.diff_settings(then, now),
        "Cluster": changes.diff_objects(then.objects, now.objects) if objects is None else objects,
        "Much slower": [
            *_list_slowdowns(then.measured, now.measured, {}),
            *_list_slowdowns(then.durations, now.durations, names),
        ],
    }
    sections = ["\n  ".join([title, *lines]) for title, lines in parts.items() if lines] or [
        "Nothing differs."
    ]
    if findings.still_there:
        sections.append("\n  ".join(["Still there", *map(str, findings.still_there)]))
    heading = f"{_format_run_heading('then', then)}\n{_format_run_heading('now', now)}"
    return "\n\n".join([heading, *sections])


def _format_by_cause(
    causes: Mapping[str, str], names: Mapping[str, str], incidents: Mapping[str, Incident]
) -> Iterator[str]:
    """List scenarios under their causes, starting with the cause that explains the most."""
    groups: dict[str, list[str]] = {}
    for name, cause in causes.items():
        groups.setdefault(cause, []).append(f"{names[name]}  [{name}]")
    for cause, labels in sorted(groups.items(), key=lambda group: (not group[0], -len(group[1]))):
        description = incidents[cause].cause if cause in incidents else cause
        yield f"{description or 'No known cause'} ({text.pluralize(len(labels), 'scenario')})"
        yield from (f"  {label}" for label in labels[:_SCENARIOS_PER_CAUSE])
        if len(labels) > _SCENARIOS_PER_CAUSE:
            yield f"  and {len(labels) - _SCENARIOS_PER_CAUSE} more"


def explain_scenario(
    scenario: str, runs: Sequence[PastRun], results: Mapping[str, Any], incidents: Mapping[str, Incident]
) -> str:
    """Why a scenario is or was red. ``runs`` are newest first.

    ``results`` is the ``results.json`` of its latest red run, or of the newest run if it was never red.
    """
    latest = next(run for run in runs if scenario in run.verdicts)
    chapter = chapters.title(chapters.normalize_name(latest.chapters[scenario]))
    parts = [
        f"{scenario}  {latest.names[scenario]}\n{chapter}, {latest.cluster}, {latest.target}",
        _describe_state(scenario, runs),
        "\n".join(_format_history(scenario, runs)),
        "\n".join(_describe_last_failure(scenario, results, incidents)),
        "\n".join(_describe_findings(scenario, runs)),
        "\n".join(_count_causes(scenario, runs)),
    ]
    return "\n\n".join(filter(None, parts))


def _format_run_heading(label: str, run: PastRun) -> str:
    return f"{label:<5} {text.format_display_time(run.started)}  {run.id}  {run.cluster}, {run.target}: {run.sentence}"


def _list_slowdowns(
    then: Mapping[str, float], now: Mapping[str, float], titles: Mapping[str, str]
) -> Iterator[str]:
    for name, seconds in now.items():
        if trends.is_slower(before := then.get(name, seconds), seconds):
            yield f"{titles.get(name, name)}: {text.format_duration(before)} → {text.format_duration(seconds)}"


def _describe_state(scenario: str, runs: Sequence[PastRun]) -> str:
    """Describe a scenario's latest verdict, and when it started failing or last failed."""
    relevant_runs = [run for run in runs if scenario in run.verdicts]
    if (state := build_table(runs).states.get(scenario)) is None:
        return "It was removed from the specification."
    now = state.verdict
    if state.is_red:
        since = trends.describe_failure_streak(state.failures[1:], is_first=not relevant_runs[1:])
    elif last := next((run.started for run in relevant_runs if run.verdicts[scenario] in RED), ""):
        since = f"Last failed on {text.format_display_time(last)}."
    else:
        since = f"Never red in {len(relevant_runs)} runs."
    return f"{now.value}. {since} {trends.classify_scenario_trend(scenario, reversed(relevant_runs))}".strip()


def _format_history(scenario: str, runs: Sequence[PastRun]) -> Iterator[str]:
    """Yield a scenario's verdicts as lines of symbols, oldest first, each line with its start date."""
    relevant_runs = [run for run in runs if scenario in run.verdicts]
    recent_runs = list(reversed(relevant_runs[: _RUNS_PER_LINE * _MAX_HISTORY_LINES]))
    for start in range(0, len(recent_runs), _RUNS_PER_LINE):
        line = recent_runs[start : start + _RUNS_PER_LINE]
        symbols = "".join(_SYMBOL_BY_VERDICT[run.verdicts[scenario]] for run in line)
        yield f"  {text.format_display_time(line[0].started)[:10]}  {symbols}"
    used = dict.fromkeys(run.verdicts[scenario] for run in recent_runs)
    yield f"  {', '.join(f'{_SYMBOL_BY_VERDICT[verdict]} {verdict.value}' for verdict in used)}"


def _describe_last_failure(
    scenario: str, results: Mapping[str, Any], incidents: Mapping[str, Incident]
) -> Iterator[str]:
    """Describe a scenario's latest failure: expected and observed values, cause, fix and rerun command."""
    record = next((entry for entry in results["scenarios"] if entry["id"] == scenario), None)
    root = next(
        (entry for entry in results["roots"] if scenario in (*entry["shown"], *entry["consequences"])), None
    )
    if record is None or root is None:
        return
    incident = incidents.get(root["slug"], Incident(root["slug"]))
    cause: Mapping[str, Any] = root.get("cause") or {}
    suspect = root.get("certainty") == "suspect"
    title = f"{root['title'].removeprefix('Suspect: ')} ({root['slug']})" if root["slug"] else "not known"
    fields = {
        "In the run": f"{results['run_id']}, {text.format_display_time(results['start'])}",
        "Expected": record["expected"],
        "Observed": record["observed"] or record["reason"],
        "From": record["vantage"],
        "Suspect" if suspect else "Cause": title,
        "To check" if suspect else "Fix": cause.get("remediation") or ("" if suspect else incident.cure),
        "Changed": cause.get("change"),
        "Revert": cause.get("revert"),
        "Reproduce": root["reproduce"],
    }
    yield from (f"{name + ':':<11} {value}" for name, value in fields.items() if value)


def _describe_findings(scenario: str, runs: Sequence[PastRun]) -> Iterator[str]:
    """If a scenario's latest run has several findings, say how long each has been present."""
    relevant_runs = [run for run in runs if run.verdicts.get(scenario) in {Verdict.PASS, Verdict.FAIL}]
    findings_per_run = [
        [finding for finding in run.findings if scenario in finding.scenarios] for run in relevant_runs
    ]
    if not findings_per_run or len(findings_per_run[0]) <= 1:
        return
    yield "Findings"
    for finding in findings_per_run[0]:
        streak = 0
        while streak < len(findings_per_run) and is_among(finding, findings_per_run[streak]):
            streak += 1
        since = text.format_display_time(relevant_runs[streak - 1].started)
        yield f"  {finding}: {text.pluralize(streak, 'run')}, since {since}"


def _count_causes(scenario: str, runs: Sequence[PastRun]) -> Iterator[str]:
    """How often each cause was found, the latest first."""
    runs_by_cause: dict[str, list[PastRun]] = {}
    for run in runs:
        if run.verdicts.get(scenario) in RED:
            runs_by_cause.setdefault(run.causes.get(scenario) or "no known cause", []).append(run)
    if runs_by_cause:
        yield f"Causes in {text.pluralize(len(runs), 'run')}"
        for cause, cause_runs in runs_by_cause.items():
            yield (
                f"  {cause}: {text.pluralize(len(cause_runs), 'run')}, the last on "
                f"{text.format_display_time(cause_runs[0].started)[:10]}"
            )
