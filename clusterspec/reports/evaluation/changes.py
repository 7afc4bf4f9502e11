"""The difference between a run and earlier runs: pure functions over their summaries.

Parameters named ``then`` belong to the earlier run, and those named ``now`` to the later run.
"""

import re
from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass, field, replace

from clusterspec.core import text
from clusterspec.core.findings.excerpts import CHANGE_PREFIX
from clusterspec.reports.evaluation.findings import FindingComparison, RunFinding, compare_runs
from clusterspec.reports.evaluation.states import StateTable, speaks_for
from clusterspec.reports.record.model import RED, Cause, Run, Scenario, Verdict
from clusterspec.reports.record.past import PastRun

_TIME_OF_CHANGE = re.compile(r" at (\d{4}-\d\d-\d\dT\d\d:\d\d:\d\dZ)$")
"""The end of a change that was guessed from an object's timestamps, without an earlier run to compare with."""


@dataclass(frozen=True, slots=True)
class Changes:
    """The differences between a run and the state of its cluster before it.

    Attributes:
        since: The last green run (`find_last_green_run`). Without one, the fields that compare with it are empty.
        broke: The ids of scenarios that are red now, and have passed before.
        appeared: The ids of scenarios that the specification did not have before.
        vanished: The names of scenarios that it no longer has.
        recovered: The ids of scenarios that were red and pass now.
        versions, settings, objects: The component versions, inventory keys and cluster objects that differ from the
            last green run.
        findings: The comparison with the findings of each scenario's previous result.

    """

    since: PastRun | None = None
    broke: tuple[str, ...] = ()
    appeared: tuple[str, ...] = ()
    vanished: tuple[str, ...] = ()
    recovered: tuple[str, ...] = ()
    versions: tuple[str, ...] = ()
    settings: tuple[str, ...] = ()
    objects: tuple[str, ...] = ()
    findings: FindingComparison[RunFinding] = field(default_factory=FindingComparison[RunFinding])

    @property
    def any(self) -> bool:
        """Whether there is any difference."""
        scenarios = self.broke or self.appeared or self.vanished or self.recovered
        return bool(scenarios or self.versions or self.settings or self.objects)


def compare(
    run: Run, verdicts: Mapping[str, Verdict], before: StateTable, current_findings: Sequence[RunFinding] = ()
) -> Changes:
    """Compare a run's verdicts (by scenario id) and findings with the earlier state."""
    if not before.runs:
        return Changes()
    red = [name for name, verdict in verdicts.items() if verdict in RED]
    previous = next(
        (past for past in before.runs if past.target == run.target and past.unselected is not None), None
    )
    known = {*verdicts, *run.unselected} if run.suites or not run.selection else before.states
    changes = Changes(
        broke=tuple(name for name in red if name in before.states and before.states[name].last_pass),
        appeared=tuple(
            name
            for name in verdicts
            if previous and name not in before.states and not previous.has_in_specification(name)
        ),
        vanished=tuple(
            state.name
            for name, state in before.states.items()
            if name not in known and speaks_for(run.target, run.suites, state.runs[0])
        ),
        recovered=find_flipped(before.verdicts, verdicts, green=True),
        findings=compare_runs(before.findings, current_findings, before.verdicts, verdicts),
    )
    if (baseline := find_last_green_run(before.runs, verdicts)) is None:
        return changes
    return replace(
        changes,
        since=baseline,
        versions=diff_versions(baseline, run),
        settings=diff_settings(baseline, run),
        # A rebuild changes every object.
        objects=diff_objects(baseline.objects, run.objects)
        if baseline.identities[:1] in {(), (run.identity,)}
        else (),
    )


def find_last_green_run(history: Sequence[PastRun], verdicts: Mapping[str, Verdict]) -> PastRun | None:
    """Return the newest green run in which one of the red scenarios passed, or else any of these scenarios."""

    def find(names: Collection[str]) -> PastRun | None:
        green = (past for past in history if past.green and past.finished)
        return next(
            (past for past in green if any(past.verdicts.get(name) is Verdict.PASS for name in names)), None
        )

    return find([name for name, verdict in verdicts.items() if verdict in RED]) or find(verdicts)


def drop_older_changes(scenario: Scenario, before: StateTable) -> Scenario:
    """Return a scenario without the preceding changes after which it has passed."""
    state = before.states.get(scenario.id)
    if not (scenario.diagnosis and state and state.last_pass):
        return scenario
    passed_at = state.get_time(state.last_pass)

    def is_older(change: str) -> bool:
        match = _TIME_OF_CHANGE.search(change)
        return match is not None and precedes(match[1], passed_at)

    def drop(cause: Cause) -> Cause:
        evidence = (
            quote for quote in cause.evidence if not (quote.startswith(CHANGE_PREFIX) and is_older(quote))
        )
        return replace(cause, change="" if is_older(cause.change) else cause.change, evidence=tuple(evidence))

    return replace(scenario, diagnosis=tuple(map(drop, scenario.diagnosis)))


def precedes(changed_at: str, passed_at: str) -> bool:
    """Whether a change is known to be older than a pass. Kubernetes stores whole seconds."""
    change, last_pass = text.parse_utc_time(changed_at), text.parse_utc_time(passed_at)
    return bool(change and last_pass and change < last_pass.replace(microsecond=0))


def diff_versions(then: PastRun, now: Run | PastRun) -> tuple[str, ...]:
    """The versions that differ. One that is missing counts only if both runs have read the same things."""
    has_images = {any(name.startswith("image ") for name in run.versions) for run in (then, now)}
    if then.target == now.target and len(has_images) == 1:
        return diff_values(then.versions, now.versions)
    common = then.versions.keys() & now.versions.keys()
    return diff_values(*({name: run.versions[name] for name in common} for run in (then, now)))


def diff_settings(then: PastRun, now: Run | PastRun) -> tuple[str, ...]:
    """The inventory keys that differ; none for another inventory, or if a run did not record its inventory."""
    return diff_values(then.settings, now.settings) if then.target == now.target and then.settings else ()


def compare_run_findings(then: PastRun, now: PastRun) -> FindingComparison[RunFinding]:
    """Classify the findings of two runs as new, fixed or still present."""
    return compare_runs(then.findings, now.findings, then.verdicts, now.verdicts)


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
