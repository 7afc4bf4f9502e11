"""Formats the difference between two runs, and the failure history of a scenario, for the terminal."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import Any

from clusterspec import text
from clusterspec.reports import changes, chapters, trends
from clusterspec.reports.findings import is_among
from clusterspec.reports.model import RED, Incident, Verdict
from clusterspec.reports.past import Past

_MARKS = {
    Verdict.PASS: ".",
    Verdict.FAIL: "x",
    Verdict.UNKNOWN: "?",
    Verdict.NOT_RUN: "-",
    Verdict.PLANNED: "p",
    Verdict.UNSUPPORTED: "u",
}
_LINE = 30
"""Runs in a line of the history."""
_LINES = 3
_OF_A_CAUSE = 5
"""Scenarios that are named under one cause."""


def compared(
    then: Past, now: Past, incidents: Mapping[str, Incident], objects: Sequence[str] | None = None
) -> str:
    """Format the differences between two runs. ``objects`` is the diff of their fingerprints, if available."""
    names = {**then.names, **now.names}

    def named(ids: Iterable[str]) -> list[str]:
        return [f"{names[each]}  [{each}]" for each in ids]

    broke = changes.turned(then.verdicts, now.verdicts, green=False)
    findings = changes.of_findings(then, now)
    parts = {
        "New findings": [*map(str, findings.new)],
        "Fixed findings": [*map(str, findings.mended)],
        "Findings that only one run checked for": [*map(str, findings.unknown)],
        "Broke": [*_by_cause({each: now.causes.get(each, "") for each in broke}, names, incidents)],
        "Recovered": named(changes.turned(then.verdicts, now.verdicts, green=True)),
        "New scenarios": named(each for each in now.verdicts if each not in then.verdicts),
        "Removed scenarios": named(each for each in then.verdicts if each not in now.verdicts),
        "Versions": changes.differing(then.versions, now.versions),
        "Inventory": changes.differing(then.settings, now.settings),
        "Cluster": changes.edited(then.objects, now.objects) if objects is None else objects,
        "Much slower": [
            *_slower(then.measured, now.measured, {}),
            *_slower(then.durations, now.durations, names),
        ],
    }
    found = ["\n".join([title, *(f"  {each}" for each in lines)]) for title, lines in parts.items() if lines]
    still_there = (
        ["\n  ".join(["Still there", *map(str, findings.still_there)])] if findings.still_there else []
    )
    heading = f"{_headed('then', then)}\n{_headed('now', now)}"
    return "\n\n".join([heading, *(found or ["Nothing differs."]), *still_there])


def _by_cause(
    causes: Mapping[str, str], names: Mapping[str, str], incidents: Mapping[str, Incident]
) -> Iterator[str]:
    """List scenarios under their causes, starting with the cause that explains the most."""
    groups: dict[str, list[str]] = {}
    for name, cause in causes.items():
        groups.setdefault(cause, []).append(f"{names[name]}  [{name}]")
    for cause, those in sorted(groups.items(), key=lambda group: (not group[0], -len(group[1]))):
        known = incidents[cause].cause if cause in incidents else cause
        yield f"{known or 'No known cause'} ({text.counted(len(those), 'scenario')})"
        yield from (f"  {each}" for each in those[:_OF_A_CAUSE])
        if len(those) > _OF_A_CAUSE:
            yield f"  and {len(those) - _OF_A_CAUSE} more"


def explained(
    scenario: str, runs: Sequence[Past], results: Mapping[str, Any], incidents: Mapping[str, Incident]
) -> str:
    """Why a scenario is or was red. ``runs`` are newest first.

    ``results`` is the ``results.json`` of its latest red run, or of the newest run if it was never red.
    """
    latest = next(each for each in runs if scenario in each.verdicts)
    chapter = chapters.title(chapters.key(latest.chapters[scenario]))
    parts = [
        f"{scenario}  {latest.names[scenario]}\n{chapter}, {latest.cluster}, {latest.target}",
        _state(scenario, runs),
        "\n".join(_history(scenario, runs)),
        "\n".join(_last_red(scenario, results, incidents)),
        "\n".join(_findings(scenario, runs)),
        "\n".join(_causes(scenario, runs)),
    ]
    return "\n\n".join(filter(None, parts))


def _headed(word: str, run: Past) -> str:
    return f"{word:<5} {text.shown_time(run.started)}  {run.id}  {run.cluster}, {run.target}: {run.sentence}"


def _slower(then: Mapping[str, float], now: Mapping[str, float], titles: Mapping[str, str]) -> Iterator[str]:
    for name, seconds in now.items():
        if trends.is_slower(before := then.get(name, seconds), seconds):
            yield f"{titles.get(name, name)}: {text.duration(before)} → {text.duration(seconds)}"


def _state(scenario: str, runs: Sequence[Past]) -> str:
    """Describe a scenario's latest verdict, and when it started failing or last failed."""
    seen = [each for each in runs if scenario in each.verdicts]
    now = seen[0].verdicts[scenario]
    if now in RED:
        since = trends.red_since(scenario, seen[1:])
    else:
        last = next((each.started for each in seen if each.verdicts[scenario] in RED), "")
        since = (
            f"Red for the last time on {text.shown_time(last)}."
            if last
            else f"Never red in {len(seen)} runs."
        )
    return f"{now.value}. {since} {trends.tendency_of(scenario, reversed(seen))}".strip()


def _history(scenario: str, runs: Sequence[Past]) -> Iterator[str]:
    """Yield a scenario's verdicts as lines of symbols, oldest first, each line with its start date."""
    shown = [each for each in runs if scenario in each.verdicts][: _LINE * _LINES][::-1]
    for at in range(0, len(shown), _LINE):
        line = shown[at : at + _LINE]
        yield f"  {text.shown_time(line[0].started)[:10]}  {''.join(_MARKS[each.verdicts[scenario]] for each in line)}"
    used = dict.fromkeys(each.verdicts[scenario] for each in shown)
    yield f"  {', '.join(f'{_MARKS[each]} {each.value}' for each in used)}"


def _last_red(scenario: str, results: Mapping[str, Any], incidents: Mapping[str, Incident]) -> Iterator[str]:
    """Describe a scenario's latest failure: expected and observed values, cause, fix and rerun command."""
    found = next((each for each in results["scenarios"] if each["id"] == scenario), None)
    root = next(
        (each for each in results["roots"] if scenario in (*each["shown"], *each["consequences"])), None
    )
    if found is None or root is None:
        return
    known = incidents.get(root["slug"], Incident(root["slug"]))
    cause: Mapping[str, Any] = root.get("cause") or {}
    suspect = root.get("certainty") == "suspect"
    title = f"{root['title'].removeprefix('Suspect: ')} ({root['slug']})" if root["slug"] else "not known"
    said = {
        "In the run": f"{results['run_id']}, {text.shown_time(results['start'])}",
        "Expected": found["expected"],
        "Observed": found["observed"] or found["reason"],
        "From": found["vantage"],
        "Suspect" if suspect else "Cause": title,
        "To check" if suspect else "Fix": cause.get("remediation") or ("" if suspect else known.cure),
        "Changed": cause.get("change"),
        "Revert": cause.get("revert"),
        "Reproduce": root["reproduce"],
    }
    yield from (f"{name + ':':<11} {value}" for name, value in said.items() if value)


def _findings(scenario: str, runs: Sequence[Past]) -> Iterator[str]:
    """If a scenario's latest run has several findings, say how long each has been present."""
    seen = [run for run in runs if run.verdicts.get(scenario) in {Verdict.PASS, Verdict.FAIL}]
    own = [[finding for finding in run.findings if scenario in finding.scenarios] for run in seen]
    if own and len(own[0]) > 1:
        yield "Findings"
        for finding in own[0]:
            count = next(
                (number for number, found in enumerate(own) if not is_among(finding, found)), len(own)
            )
            yield f"  {finding}: {text.counted(count, 'run')}, since {text.shown_time(seen[count - 1].started)}"


def _causes(scenario: str, runs: Sequence[Past]) -> Iterator[str]:
    """How often each cause was found, the latest first."""
    found: dict[str, list[Past]] = {}
    for each in runs:
        if each.verdicts.get(scenario) in RED:
            found.setdefault(each.causes.get(scenario) or "no known cause", []).append(each)
    if found:
        yield f"Causes in {text.counted(len(runs), 'run')}"
        for cause, those in found.items():
            yield f"  {cause}: {text.counted(len(those), 'run')}, the last on {text.shown_time(those[0].started)[:10]}"
