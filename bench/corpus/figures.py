"""Detection and false-alarm statistics for the whole corpus and for each rule."""

from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, field
from pathlib import Path

from bench.blind.incidents import BYSTANDER, by_name
from bench.corpus import recording, scores
from bench.corpus.recording import Recording
from bench.corpus.replay import RecordedApi
from bench.corpus.scores import ReportedFinding, Result
from clusterspec.check import health
from clusterspec.check.health import analysis
from clusterspec.check.health.scenarios.definitions import SCENARIOS
from clusterspec.core.findings import catalogue


@dataclass(slots=True)
class Figures:
    """The results of replaying recordings through the rules.

    Attributes:
        results: The result of each incident that took effect.
        errors: The error of each other incident.
        programs: The real programs in the healthy recordings.
        alarms: Findings in healthy recordings, by object and reason, with their files. The worst level counts.

    """

    results: list[Result] = field(default_factory=list[Result])
    errors: dict[str, str] = field(default_factory=dict[str, str])
    programs: set[str] = field(default_factory=set[str])
    alarms: dict[tuple[str, str], tuple[ReportedFinding, list[str]]] = field(default_factory=dict)

    def add_incidents(self, file: Path) -> None:
        """Replay a recording of incidents."""
        recorded = recording.load(file)
        self.results += scores.score_incidents(recorded, evaluate)
        errors = self.errors | recorded.notes["errors"]
        counted = {BYSTANDER.name, *(result.incident.name for result in self.results)}
        self.errors = {name: reason for name, reason in errors.items() if name not in counted}

    def add_healthy(self, file: Path) -> None:
        """Replay a recording of a healthy cluster."""
        recorded = recording.load(file)
        self.programs.update(recorded.notes.get("programs", ()))
        for report in evaluate(recorded):
            key = (report.finding.object, report.finding.reason)
            previous, files = self.alarms.get(key, (report, []))
            self.alarms[key] = (previous if previous.is_problem else report, [*files, file.name])

    def list_alarms(self, *, problems: bool) -> list[ReportedFinding]:
        """Return the problems on healthy data, or the warnings."""
        return [report for report, _ in self.alarms.values() if report.is_problem == problems]

    def unrecorded(self) -> list[str]:
        """Return the incidents of the collection that no recording has tried."""
        tried = {*self.errors, *(result.incident.name for result in self.results)}
        return [name for name in by_name() if name not in tried]

    def explained(self) -> int:
        """Count the incidents whose cause was reported, as a problem or as a warning."""
        return sum(bool(result.rules) for result in self.results)


def measure(incidents: Iterable[Path], healthy: Iterable[Path]) -> Figures:
    """Replay recordings. Raises UserError."""
    figures = Figures()
    for file in incidents:
        figures.add_incidents(file)
    for file in healthy:
        figures.add_healthy(file)
    return figures


def evaluate(recorded: Recording) -> Sequence[ReportedFinding]:
    """Return the findings of the health scenarios for a recording, without duplicates."""
    snapshot = health.capture_snapshot(RecordedApi(recorded))
    findings = {
        (str(analyzed.object), analyzed.reason): analyzed
        for object_findings in snapshot.derived(analysis.collect_findings).values()
        for analyzed in object_findings
    }
    reports: dict[ReportedFinding, None] = {}
    for check in SCENARIOS:
        evaluation = health.evaluate_scenario(snapshot, check, (), snapshot.taken.date())
        for finding in (*evaluation.open, *evaluation.warnings):
            analyzed = findings.get((finding.object, finding.reason))
            rule = analyzed.rule if analyzed else catalogue.find_rule(finding.reason)
            reports[
                ReportedFinding(finding, rule.reason if rule else finding.reason, not finding.warning)
            ] = None
    return list(reports)


def totals(figures: Figures) -> Iterator[str]:
    """Yield the summary lines."""
    if count := len(figures.results):
        outcomes = Counter(result.outcome for result in figures.results)
        others = f"{len(figures.errors)} have not taken effect, {len(figures.unrecorded())} are not recorded"
        yield f"{count} incidents (model-labelled); of the others, {others}"
        for label, number in (
            ("with their cause", figures.explained()),
            ("  as a problem", outcomes["problem"]),
            ("  only as a warning", outcomes["warning"]),
            ("with a wrong cause", outcomes["wrong"]),
            ("with none", outcomes["none"]),
        ):
            yield f"  {label:<22}{number:>4}  {number / count:>6.1%}"
    yield f"the healthy lab and {len(figures.programs)} healthy programs"
    yield f"  {'problems':<22}{len(figures.list_alarms(problems=True)):>4}"
    yield f"  {'warnings':<22}{len(figures.list_alarms(problems=False)):>4}"


def table(figures: Figures) -> Iterator[str]:
    """Yield a line for each rule that has a finding in the corpus, and then the names of the others."""
    problems = Counter(alarm.rule for alarm in figures.list_alarms(problems=True))
    warnings = Counter(alarm.rule for alarm in figures.list_alarms(problems=False))
    explains = Counter(rule for result in figures.results for rule in result.rules)
    levels = {reason: rule.level for reason, rule in catalogue.load_snapshot_rules().items()}
    yield f"{'':<40}{'incidents':>16}{'when healthy':>20}"
    yield f"{'rule':<32}{'level':<8}{'all':>8}{'only it':>8}{'problems':>10}{'warnings':>10}  only it explains"
    for rule in sorted({*explains, *problems, *warnings}):
        exclusive_incidents = sorted(
            result.incident.name[:3] for result in figures.results if result.rules == {rule}
        )
        counts = f"{explains[rule]:>8}{len(exclusive_incidents):>8}{problems[rule]:>10}{warnings[rule]:>10}"
        yield f"{rule:<32}{levels.get(rule, ''):<8}{counts}  {' '.join(exclusive_incidents)}".rstrip()
    unseen = sorted(levels.keys() - {*explains, *problems, *warnings})
    yield f"\n{len(unseen)} rules explain no incident and raise no alarm: {', '.join(unseen)}"


def details(figures: Figures) -> Iterator[str]:
    """Yield each miss with its findings, each alarm, and the incidents that have not taken effect."""
    for result in sorted(figures.results, key=lambda result: result.incident.name):
        if not result.rules:
            incident = result.incident
            yield f"{result.outcome:<6}{incident.name} ({incident.app})"
            yield f"    expected {' or '.join(incident.objects)} with {' and '.join(incident.reason)}"
            yield from (f"    {line[:300]}" for line in result.said)
    for report, files in figures.alarms.values():
        level = "problem" if report.is_problem else "warning"
        yield f"{level} when healthy ({', '.join(dict.fromkeys(files))}): {report.finding}"
        yield from (f"    {line[:300]}" for line in report.finding.evidence)
    for name, reason in sorted(figures.errors.items()):
        yield f"not counted: {name}: {' '.join(reason.split())[:300]}"
    if figures.results and (unrecorded := figures.unrecorded()):
        yield f"not recorded: {' '.join(name[:3] for name in unrecorded)}"
