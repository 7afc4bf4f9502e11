"""The difference between a run and earlier runs: pure functions over their summaries."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field

from clusterspec.reports.findings import Compared, Seen, compare_runs
from clusterspec.reports.model import RED, Run, Verdict
from clusterspec.reports.past import Past


@dataclass(frozen=True, slots=True)
class Changes:
    """Differences from the last full green run: what broke, appeared, vanished (scenario ids, names), and versions.

    ``settings`` are changed keys of the inventory, ``objects`` changed objects of the cluster. ``recovered`` compares
    with the previous run: red then, green now. ``since`` is None, and the rest empty, if there was no green run.
    ``runs`` is the history, oldest first. ``findings`` compares with the previous run that finished.
    """

    since: Past | None = None
    broke: tuple[str, ...] = ()
    appeared: tuple[str, ...] = ()
    vanished: tuple[str, ...] = ()
    recovered: tuple[str, ...] = ()
    versions: tuple[str, ...] = ()
    settings: tuple[str, ...] = ()
    objects: tuple[str, ...] = ()
    runs: tuple[Past, ...] = field(default=())
    findings: Compared[Seen] = field(default_factory=Compared[Seen])

    @property
    def any(self) -> bool:
        """Whether there is any difference."""
        scenarios = self.broke or self.appeared or self.vanished or self.recovered
        return bool(scenarios or self.versions or self.settings or self.objects)


def compare(
    run: Run, verdicts: Mapping[str, Verdict], history: Sequence[Past], current_findings: Sequence[Seen] = ()
) -> Changes:
    """Compare a run's verdicts (by scenario id) and findings with its history, newest first."""
    runs = tuple(reversed(history))
    recovered = turned(history[0].verdicts, verdicts, green=True) if history else ()
    since = last_green(history)
    previous = next((past for past in history if past.finished), None)
    findings = (
        compare_runs(previous.findings, current_findings, previous.verdicts, verdicts)
        if previous
        else Compared[Seen]()
    )
    if since is None:
        return Changes(recovered=recovered, runs=runs, findings=findings)
    return Changes(
        since=since,
        broke=turned(since.verdicts, verdicts, green=False),
        appeared=tuple(name for name in verdicts if name not in since.verdicts),
        vanished=()
        if run.selection
        else tuple(since.names[name] for name in since.verdicts if name not in verdicts),
        recovered=recovered,
        versions=differing(since.versions, run.versions),
        # Runs of an earlier version of this suite did not record their inventory.
        settings=differing(since.settings, run.settings) if since.settings else (),
        objects=edited(since.objects, run.objects),
        runs=runs,
        findings=findings,
    )


def of_findings(then: Past, now: Past) -> Compared[Seen]:
    """Classify the findings of two runs as new, fixed or still present."""
    return compare_runs(then.findings, now.findings, then.verdicts, now.verdicts)


def last_green(history: Sequence[Past]) -> Past | None:
    """The newest full run that was green; the history is newest first."""
    return next((past for past in history if past.green and not past.selection), None)


def turned(then: Mapping[str, Verdict], now: Mapping[str, Verdict], *, green: bool) -> tuple[str, ...]:
    """Return the scenarios that went from failing to passing if ``green``, or else the reverse."""
    return tuple(
        name
        for name, verdict in now.items()
        if (previous := then.get(name)) is not None
        and (
            (previous in RED and verdict is Verdict.PASS)
            if green
            else (previous is Verdict.PASS and verdict in RED)
        )
    )


def differing(then: Mapping[str, str], now: Mapping[str, str]) -> tuple[str, ...]:
    """The names whose values differ, as ``name: then → now``."""
    return tuple(
        f"{name}: {then.get(name, 'absent')} → {now.get(name, 'absent')}"
        for name in sorted({*then, *now})
        if then.get(name) != now.get(name)
    )


def edited(then: Mapping[str, str], now: Mapping[str, str]) -> tuple[str, ...]:
    """The objects of the cluster that are new, changed or gone; none if one of the runs did not record them."""
    if not then or not now:
        return ()
    gone = {name: f"{name}: gone" for name in then.keys() - now.keys()}
    edits = {
        name: f"{name}: {'changed' if name in then else 'new'}{f', {edit}' if edit else ''}"
        for name, edit in now.items()
    }
    return tuple(
        description
        for name, description in sorted({**edits, **gone}.items())
        if then.get(name) != now.get(name)
    )
