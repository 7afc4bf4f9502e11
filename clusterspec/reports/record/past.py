"""Summaries of earlier runs, parsed from their ``results.json`` for the history."""

from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field
from typing import Any

from clusterspec.core import text
from clusterspec.reports.evaluation.findings import RunFinding, extract_from_document
from clusterspec.reports.record.model import Verdict


@dataclass(frozen=True, slots=True)
class PastRun:
    """The summary of an earlier, evaluated run.

    Per-scenario mappings are keyed by scenario id.

    Attributes:
        sentence: The result of the run in one sentence.
        selection: The pytest options that restricted the run, or "" for a full run.
        faults: The faults that were deliberately injected for the run.
        chapters: The category of each scenario.
        causes: The cause of each failed scenario whose cause is known.
        measured: The seconds taken by cluster builds, their units and the scenarios' waits.
        settings: The flattened inventory.
        objects: The last change of each cluster object. Empty if the summary comes from the SQLite index.

    """

    id: str
    cluster: str
    target: str
    started: str
    seconds: float
    verdict: Verdict
    sentence: str
    selection: str
    finished: bool
    faults: tuple[str, ...]
    verdicts: Mapping[str, Verdict]
    names: Mapping[str, str]
    chapters: Mapping[str, str]
    durations: Mapping[str, float]
    causes: Mapping[str, str]
    measured: Mapping[str, float]
    versions: Mapping[str, str]
    settings: Mapping[str, str]
    objects: Mapping[str, str] = field(default_factory=dict[str, str])
    findings: tuple[RunFinding, ...] = ()

    @property
    def green(self) -> bool:
        """Whether the run passed as a whole."""
        return self.verdict is Verdict.PASS

    def is_comparable(self, selection: str) -> bool:
        """Return whether this run belongs in the history of a run with the given selection."""
        return not self.faults and self.selection in {"", selection}


def parse_summary(results: Mapping[str, Any]) -> PastRun:
    """Summarize a parsed ``results.json``. Raises KeyError, TypeError or ValueError if it is malformed."""
    scenarios = {str(scenario["id"]): scenario for scenario in results["scenarios"]}
    return PastRun(
        id=str(results["run_id"]),
        cluster=str(results["cluster"]),
        target=str(results["target"]),
        started=str(results["start"]),
        seconds=float(results["duration"]),
        verdict=_get_worst_verdict(results),
        sentence=str(results["sentence"]),
        selection=str(results["selection"]),
        finished=bool(results["finished"]),
        faults=tuple(map(str, results.get("faults", ()))),
        verdicts={name: Verdict(scenario["verdict"]) for name, scenario in scenarios.items()},
        names={name: str(scenario["name"]) for name, scenario in scenarios.items()},
        chapters={name: str(scenario["chapter"]) for name, scenario in scenarios.items()},
        durations={name: round(float(scenario["seconds"]), 1) for name, scenario in scenarios.items()},
        causes=_extract_causes(results, scenarios),
        measured=dict(_extract_measurements(results, scenarios)),
        versions={str(name): str(version) for name, version in results["versions"].items()},
        settings={str(name): str(value) for name, value in results.get("settings", {}).items()},
        objects={str(name): str(edit) for name, edit in results.get("objects", {}).items()},
        findings=extract_from_document(scenarios.values()),
    )


def _get_worst_verdict(results: Mapping[str, Any]) -> Verdict:
    """A change can pass while older problems persist. The history is that of the cluster, so they count here."""
    verdict, counts = Verdict(results["verdict"]), results.get("counts", {})
    red = (one for one in (Verdict.FAIL, Verdict.UNKNOWN, Verdict.NOT_RUN) if counts.get(one.value))
    return next(red, verdict) if verdict is Verdict.PASS else verdict


def _extract_causes(results: Mapping[str, Any], scenarios: Mapping[str, Mapping[str, Any]]) -> dict[str, str]:
    if "roots" not in results:  # saved by an early release
        return {name: str(entry["causes"][0]) for name, entry in scenarios.items() if entry.get("causes")}
    causes: dict[str, str] = {}
    # Reversed, so that a scenario's first root cause, the most certain one, overwrites the others.
    for root in reversed(results["roots"]):
        for name in (*root["shown"], *root["consequences"]):
            if root["slug"]:
                suffix = " (suspect)" if root.get("certainty") == "suspect" else ""
                causes[str(name)] = f"{root['slug']}{suffix}"
    return causes


def _extract_measurements(
    results: Mapping[str, Any], scenarios: Mapping[str, Mapping[str, Any]]
) -> Iterator[tuple[str, float]]:
    """Yield the name and the seconds of each bootstrap unit, each build and each wait."""
    spans: dict[str, tuple[float, float]] = {}
    for phase in results["phases"]:
        build, seconds = str(phase["build"]), float(phase["seconds"])
        moment = text.parse_utc_time(str(phase["start"]))
        yield f"{build}: {phase['unit']}", round(seconds, 2)
        if moment:
            begin, end = spans.get(build, (moment.timestamp(), 0.0))
            spans[build] = min(begin, moment.timestamp()), max(end, moment.timestamp() + seconds)
    for build, (begin, end) in spans.items():
        yield build, round(end - begin, 2)
    for name, scenario in scenarios.items():
        for measure in scenario.get("measures", ()):
            yield f"{name}: {measure['what']}", round(float(measure["seconds"]), 2)
