"""The difference between a run and earlier runs: pure functions over their summaries.

Parameters named ``then`` belong to the earlier run, and those named ``now`` to the later run.
"""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field

from clusterspec.reports.evaluation.findings import FindingComparison, RunFinding, compare_runs
from clusterspec.reports.record.model import RED, Run, Verdict
from clusterspec.reports.record.past import PastRun


@dataclass(frozen=True, slots=True)
class Changes:
    """The differences between a run and its baseline, the last full run that passed.

    Attributes:
        since: The baseline run. If there is none, this is None and the fields that compare with it are empty.
        broke: The ids of scenarios that passed in the baseline and are red now.
        appeared: The ids of scenarios that the baseline did not have.
        vanished: The names of scenarios that only the baseline has.
        recovered: The ids of scenarios that were red in the immediately preceding run and pass now.
        versions, settings, objects: The component versions, inventory keys and cluster objects that differ.
        runs: All earlier runs, oldest first.
        findings: The comparison of findings with the previous run that finished.

    """

    since: PastRun | None = None
    broke: tuple[str, ...] = ()
    appeared: tuple[str, ...] = ()
    vanished: tuple[str, ...] = ()
    recovered: tuple[str, ...] = ()
    versions: tuple[str, ...] = ()
    settings: tuple[str, ...] = ()
    objects: tuple[str, ...] = ()
    runs: tuple[PastRun, ...] = field(default=())
    findings: FindingComparison[RunFinding] = field(default_factory=FindingComparison[RunFinding])

    @property
    def any(self) -> bool:
        """Whether there is any difference."""
        scenarios = self.broke or self.appeared or self.vanished or self.recovered
        return bool(scenarios or self.versions or self.settings or self.objects)


def compare(
    run: Run,
    verdicts: Mapping[str, Verdict],
    history: Sequence[PastRun],
    current_findings: Sequence[RunFinding] = (),
) -> Changes:
    """Compare a run's verdicts (by scenario id) and findings with its history, newest first."""
    runs = tuple(reversed(history))
    recovered = find_flipped(history[0].verdicts, verdicts, green=True) if history else ()
    baseline = find_last_passing_run(history)
    previous = next((past for past in history if past.finished), None)
    findings = (
        compare_runs(previous.findings, current_findings, previous.verdicts, verdicts)
        if previous
        else FindingComparison[RunFinding]()
    )
    if baseline is None:
        return Changes(recovered=recovered, runs=runs, findings=findings)
    return Changes(
        since=baseline,
        broke=find_flipped(baseline.verdicts, verdicts, green=False),
        appeared=tuple(name for name in verdicts if name not in baseline.verdicts),
        vanished=()
        if run.selection
        else tuple(baseline.names[name] for name in baseline.verdicts if name not in verdicts),
        recovered=recovered,
        versions=diff_values(baseline.versions, run.versions),
        # Runs of an earlier version of this suite did not record their inventory.
        settings=diff_values(baseline.settings, run.settings) if baseline.settings else (),
        objects=diff_objects(baseline.objects, run.objects),
        runs=runs,
        findings=findings,
    )


def compare_run_findings(then: PastRun, now: PastRun) -> FindingComparison[RunFinding]:
    """Classify the findings of two runs as new, fixed or still present."""
    return compare_runs(then.findings, now.findings, then.verdicts, now.verdicts)


def find_last_passing_run(history: Sequence[PastRun]) -> PastRun | None:
    """The newest full run that was green; the history is newest first."""
    return next((past for past in history if past.green and not past.selection), None)


def find_flipped(then: Mapping[str, Verdict], now: Mapping[str, Verdict], *, green: bool) -> tuple[str, ...]:
    """Return the scenarios that went from failing to passing if ``green``, or else the reverse."""
    before, after = (RED, {Verdict.PASS}) if green else ({Verdict.PASS}, RED)
    return tuple(name for name, verdict in now.items() if then.get(name) in before and verdict in after)


def diff_values(then: Mapping[str, str], now: Mapping[str, str]) -> tuple[str, ...]:
    """The names whose values differ, as ``name: then → now``."""
    return tuple(
        f"{name}: {then.get(name, 'absent')} → {now.get(name, 'absent')}"
        for name in sorted({*then, *now})
        if then.get(name) != now.get(name)
    )


def diff_objects(then: Mapping[str, str], now: Mapping[str, str]) -> tuple[str, ...]:
    """The objects of the cluster that are new, changed or gone; none if one of the runs did not record them."""
    if not then or not now:
        return ()
    descriptions: list[str] = []
    for name in sorted({*then, *now}):
        if name not in now:
            descriptions.append(f"{name}: gone")
        elif then.get(name) != now[name]:
            change = "changed" if name in then else "new"
            descriptions.append(f"{name}: {change}, {now[name]}" if now[name] else f"{name}: {change}")
    return tuple(descriptions)
