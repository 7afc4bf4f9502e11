"""Summaries of earlier runs, parsed from their ``results.json`` for the history."""

from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass, field
from typing import Any

from clusterspec.core import text
from clusterspec.reports.evaluation.findings import RunFinding, extract_from_document
from clusterspec.reports.record.model import CHECK, HEALTH, NOT_REACHED, UNFINISHED, StandIn, Verdict

_MIN_PAUSE_SECONDS = 1.0
_RED = (Verdict.FAIL, Verdict.UNKNOWN, Verdict.NOT_RUN)


@dataclass(frozen=True, slots=True)
class PastProblem:
    """A root cause of an earlier run, and the ids of the scenarios that it explains.

    Attributes:
        affects: The hosts that were down.
        broken: The broken object and the hops that fail with it. Empty unless the cause was traced and confirmed.
        working: The hops on the path to the cause that were seen to work.
        found_by: The health checks among its scenarios, whose subject is the broken object itself.

    """

    title: str
    advice: str = ""
    scenarios: tuple[str, ...] = ()
    affects: tuple[str, ...] = ()
    broken: tuple[str, ...] = ()
    working: tuple[str, ...] = ()
    found_by: tuple[str, ...] = ()


@dataclass(frozen=True, slots=True)
class PastRun:
    """The summary of an evaluated run.

    Per-scenario mappings are keyed by scenario id, and omit the scenarios that an unfinished run did not decide.

    Attributes:
        identities: The cluster's identity in this run, in its inventory, and before its confirmed rebuilds.
        namespace: The namespace that a check was limited to, if any.
        sentence: The result of the run in one sentence.
        selection: The pytest options that restricted the run, or "" for a full run.
        faults: The faults that were deliberately injected for the run.
        has_flaw: Whether the run finished without a red scenario, but is not green for a reason of its own.
        suites, unselected: As in `Run`. `unselected` is None if the run does not say what it has left out.
        chapters: The category of each scenario.
        starts: When each scenario began, in seconds after the run.
        red: The scenarios that are red.
        excused: The known failures, and the scenarios that the expected results list as unsupported.
        planned_passing: The planned scenarios that pass.
        causes: The cause of each failed scenario whose cause is known.
        measured: The seconds taken by cluster builds, their units and the scenarios' waits.
        settings: The flattened inventory.
        objects: The last change of each cluster object. Empty if the summary comes from the SQLite index.
        folder: The run's folder, relative to the folder of the run that refers to it.

    """

    id: str
    cluster: str
    target: str
    provider: str
    identities: tuple[str, ...]
    namespace: str
    started: str
    seconds: float
    verdict: Verdict
    sentence: str
    selection: str
    finished: bool
    faults: tuple[str, ...]
    has_flaw: bool
    suites: tuple[str, ...]
    unselected: Mapping[str, str] | None
    verdicts: Mapping[str, Verdict]
    names: Mapping[str, str]
    chapters: Mapping[str, str]
    starts: Mapping[str, float]
    durations: Mapping[str, float]
    red: frozenset[str]
    excused: frozenset[str]
    planned_passing: frozenset[str]
    causes: Mapping[str, str]
    findings: tuple[RunFinding, ...]
    problems: tuple[PastProblem, ...]
    measured: Mapping[str, float]
    versions: Mapping[str, str]
    settings: Mapping[str, str]
    stand_ins: tuple[StandIn, ...]
    folder: str
    objects: Mapping[str, str] = field(default_factory=dict[str, str])

    @property
    def green(self) -> bool:
        """Whether the run passed as a whole."""
        return self.verdict is Verdict.PASS

    @property
    def page(self) -> str:
        """The relative URL of the run's report."""
        return f"{self.folder}/index.html"

    def has_in_specification(self, scenario: str) -> bool:
        """Whether the run has included a scenario, or has left it out."""
        return scenario in self.verdicts or scenario in (self.unselected or ())


def parse_summary(results: Mapping[str, Any]) -> PastRun:
    """Summarize a parsed ``results.json``. Raises KeyError, TypeError or ValueError if it is malformed."""
    finished, started = bool(results["finished"]), str(results["start"])
    # Of a scenario that was recorded twice, the red record counts.
    red_again = (scenario for scenario in results["scenarios"] if Verdict(scenario["verdict"]) in _RED)
    recorded = {str(scenario["id"]): scenario for scenario in (*results["scenarios"], *red_again)}
    scenarios = {name: entry for name, entry in recorded.items() if finished or _is_decided(entry)}
    verdicts = {name: Verdict(scenario["verdict"]) for name, scenario in scenarios.items()}
    settings = {str(name): str(value) for name, value in results.get("settings", {}).items()}
    problems = tuple(_parse_problem(root, recorded) for root in results.get("roots", ()))
    excused = _list_excused(results, scenarios, problems)
    red = frozenset(name for name, verdict in verdicts.items() if verdict in _RED) - excused
    identities = (results.get("identity"), settings.get("cluster.identity"), *results.get("predecessors", ()))
    # Every run of `clusterspec check` has all the scenarios of that command.
    knows_specification = results.get("suites") or (
        finished and (not results["selection"] or results["target"] == CHECK)
    )
    undecided = dict.fromkeys(sorted(recorded.keys() - scenarios), "")
    return PastRun(
        id=str(results["run_id"]),
        cluster=str(results["cluster"]),
        target=str(results["target"]),
        provider=str(results.get("provider", "")),
        identities=tuple(dict.fromkeys(map(str, filter(None, identities)))),
        namespace=_get_namespace(results),
        started=started,
        seconds=float(results["duration"]),
        verdict=_get_worst_verdict(results),
        sentence=str(results["sentence"]),
        selection=str(results["selection"]),
        finished=finished,
        faults=tuple(map(str, results.get("faults", ()))),
        # The verdict of a run with items is about a change, not about the cluster.
        has_flaw=finished and results["verdict"] != Verdict.PASS.value and not red and "items" not in results,
        suites=tuple(map(str, results.get("suites", ()))),
        unselected=undecided | results.get("unselected", {}) if knows_specification else None,
        verdicts=verdicts,
        names={name: str(scenario["name"]) for name, scenario in scenarios.items()},
        chapters={name: str(scenario["chapter"]) for name, scenario in scenarios.items()},
        starts={
            name: _measure_delay(started, scenario.get("start", "")) for name, scenario in scenarios.items()
        },
        durations={name: round(float(scenario["seconds"]), 1) for name, scenario in scenarios.items()},
        red=red,
        excused=excused,
        planned_passing=frozenset(name for name, entry in scenarios.items() if entry.get("planned_passes")),
        causes=_extract_causes(results, scenarios),
        findings=extract_from_document(scenarios.values()),
        problems=problems,
        measured=dict(_extract_measurements(results, scenarios)),
        versions={str(name): str(version) for name, version in results["versions"].items()},
        settings=settings,
        stand_ins=tuple(
            StandIn(str(entry["name"]), str(entry["stands_for"]), kind=str(entry.get("kind", "")))
            for entry in results.get("stand_ins", ())
        ),
        folder=f"../{results['run_id']}",
        objects={str(name): str(edit) for name, edit in results.get("objects", {}).items()},
    )


def _is_decided(scenario: Mapping[str, Any]) -> bool:
    """Whether a scenario of an unfinished run has a result."""
    return scenario["verdict"] != Verdict.NOT_RUN.value and scenario["reason"] not in {
        NOT_REACHED,
        UNFINISHED,
    }


def _get_namespace(results: Mapping[str, Any]) -> str:
    target = str(results["target"])
    if "namespace" in results or results["selection"] != HEALTH or not target.startswith(f"{CHECK}-"):
        return str(results.get("namespace") or "")
    # Earlier releases stored the namespace only in the target: check-NAMESPACE, or check-network-NAMESPACE.
    return target.removeprefix(CHECK).removeprefix("-network").removeprefix("-")


def _list_excused(
    results: Mapping[str, Any], scenarios: Mapping[str, Mapping[str, Any]], problems: tuple[PastProblem, ...]
) -> frozenset[str]:
    if "suites" in results:
        return frozenset(name for name, scenario in scenarios.items() if scenario["excused"])
    # In the results of earlier releases, a known failure is one that is not counted and has no root cause.
    failed = frozenset(
        name for name, scenario in scenarios.items() if scenario["verdict"] == Verdict.FAIL.value
    )
    if "roots" not in results or results["counts"][Verdict.FAIL.value] == len(failed):
        return frozenset()
    return failed.difference(*(problem.scenarios for problem in problems))


def _parse_problem(root: Mapping[str, Any], scenarios: Mapping[str, Mapping[str, Any]]) -> PastProblem:
    cause: Mapping[str, Any] = root.get("cause") or {}
    is_traced = cause and not (cause.get("suspect") or cause.get("blamed"))
    path, ids = cause.get("path", ()), tuple(map(str, (*root["shown"], *root["consequences"])))
    failing_hops = (str(hop["name"]) for hop in path if hop["state"] in {"broken", "affected"})
    return PastProblem(
        title=str(root["title"]),
        advice=str(root.get("advice") or cause.get("remediation", "")),
        scenarios=ids,
        affects=tuple(map(str, cause.get("affects", ()))),
        broken=(str(cause["object"]), *failing_hops) if is_traced else (),
        working=tuple(str(hop["name"]) for hop in path if hop["state"] == "ok"),
        found_by=tuple(name for name in ids if "health" in scenarios.get(name, {}).get("tags", ())),
    )


def _measure_delay(earlier: str, later: str) -> float:
    begin, end = text.parse_utc_time(earlier), text.parse_utc_time(later)
    return round((end - begin).total_seconds(), 1) if begin and end else 0.0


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


def find_pauses(phases: Iterable[tuple[float, float]]) -> list[tuple[float, float]]:
    """Return the periods between phases in which none was running. All are pairs of a start and a duration."""
    pauses: list[tuple[float, float]] = []
    end = None
    for start, seconds in sorted(phases):
        if end is not None and start - end >= _MIN_PAUSE_SECONDS:
            pauses.append((end, start - end))
        end = max(end or start, start + seconds)
    return pauses


def _extract_measurements(
    results: Mapping[str, Any], scenarios: Mapping[str, Mapping[str, Any]]
) -> Iterator[tuple[str, float]]:
    """Yield the name and the seconds of each bootstrap unit, each build and each wait."""
    spans: dict[str, list[tuple[float, float]]] = {}
    for phase in results["phases"]:
        build, seconds = str(phase["build"]), float(phase["seconds"])
        yield f"{build}: {phase['unit']}", round(seconds, 2)
        if moment := text.parse_utc_time(str(phase["start"])):
            spans.setdefault(build, []).append((moment.timestamp(), seconds))
    for build, phases in spans.items():
        paused = (
            sum(seconds for _, seconds in find_pauses(phases)) if results.get("provider") == "lab" else 0.0
        )
        yield build, round(max(map(sum, phases)) - min(phases)[0] - paused, 2)
    for name, scenario in scenarios.items():
        for measure in scenario.get("measures", ()):
            yield f"{name}: {measure['what']}", round(float(measure["seconds"]), 2)
