"""Runs scenarios once, and judges the saved record."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path

from clusterspec import text
from clusterspec.nightly import session
from clusterspec.nightly.order import Order
from clusterspec.nightly.outcome import Outcome
from clusterspec.nightly.profiles import PROFILES
from clusterspec.nightly.session import Ended
from clusterspec.reports import pins, store, summary
from clusterspec.reports.digest import Digest, digest, unsupported
from clusterspec.reports.judge import Judged, judge
from clusterspec.reports.model import Run, Verdict
from clusterspec.reports.roots import own_reasons, roots

_UNPINNED = "No scenario is pinned, so that a missing one would not be noticed: run `clusterspec report pin`."


@dataclass(frozen=True, slots=True)
class Judgement:
    """The outcome of one run, with its record if it has one. reasons: as those of a night.

    blind: those of them that say why the record cannot be relied on.
    """

    outcome: Outcome
    reasons: tuple[str, ...]
    run: Run | None = None
    judged: Judged | None = None
    blind: tuple[str, ...] = ()

    @property
    def counts(self) -> Mapping[str, int]:
        """The number of scenarios by verdict."""
        return (
            {verdict.value: number for verdict, number in self.judged.counts.items()} if self.judged else {}
        )

    @property
    def remarks(self) -> tuple[str, ...]:
        """Its warnings, and what it has not judged."""
        if not (self.run and self.judged):
            return ()
        excused = [each for each in self.judged.results if pins.is_excused(self.run, each)]
        return (
            *pins.outdated(self.run, self.judged.results),
            *summary.remarks(digest(self.run, self.judged)),
            *(f"not judged: {gap}" for gap in unsupported(excused)),
        )

    @property
    def short(self) -> Digest | None:
        """The digest of its run."""
        return digest(self.run, self.judged) if self.run and self.judged else None


@dataclass(frozen=True, slots=True)
class Shelf:
    """The saved runs in a folder, from before a run has started."""

    out: Path
    before: frozenset[str] = field(default_factory=frozenset[str])

    @classmethod
    def now(cls, out: Path) -> Shelf:
        """The runs that exist now."""
        return cls(out, frozenset(each.name for each in store.folders(out)))

    def added(self) -> Run:
        """The newest run that has begun since. Raises ``store.UnreadableRun``."""
        new = [each for each in store.folders(self.out) if each.name not in self.before]
        if not new:
            raise store.UnreadableRun("The run left no record.")
        return store.load(new[0])


def specification(
    order: Order, within: float, selection: Sequence[str] | None = None, how: Sequence[str] = ()
) -> Judgement:
    """Run the scenarios of the profile once, for so many seconds at most, and judge the record.

    selection: the options that select other scenarios. how: options that select none.
    """
    shelf, selected = Shelf.now(order.out), PROFILES[order.tier] if selection is None else selection
    number = order.inventory.nightly.workers
    workers = [f"--numprocesses={number}"] if number > 1 else []
    arguments = ["-q", "--no-header", *order.arguments(order.out), *workers, *selected, *how]
    ended = session.run(arguments, order.folder, within)
    return judged(ended, shelf, " ".join(selected), needs_pins=order.own_pins is None)


def judged(ended: Ended, shelf: Shelf, selection: str, *, needs_pins: bool = True) -> Judgement:
    """Judge the run that has been added to the shelf. selection: the options that may narrow it."""
    blind = [ended.why_unknown] if ended.why_unknown else []
    try:
        run = shelf.added()
    except store.UnreadableRun as problem:
        return without_record([*blind, text.sentence(str(problem))])
    return concluded(run, blind, selection, failed=ended.code == 1, needs_pins=needs_pins)


def without_record(blind: Sequence[str]) -> Judgement:
    """The judgement of a run of which nothing is known but these sentences."""
    return Judgement(Outcome.UNKNOWN, tuple(blind), blind=tuple(blind))


def concluded(
    run: Run, blind: Sequence[str], selection: str, *, failed: bool = False, needs_pins: bool = True
) -> Judgement:
    """Judge a record. blind: why it cannot be relied on. failed: whether pytest says so.

    needs_pins: false for a night that makes the first pins itself.
    """
    found = judge(run)
    causes = roots(run, found)
    short = digest(run, found)
    in_order = [entry.root for entry in (*short.problems, *short.unobserved) if entry.root]
    fewer = pins.compare(run, found.results)[0] if run.pins else []
    if run.selection not in {"", selection}:
        # Pins demand nothing of such a run.
        fewer.append(f"The run was narrowed by more than its tier: {run.selection}.")
    blind = [*blind]
    if found.red and not run.finished:
        blind.append("The run did not finish.")
    if failed and not found.red and not fewer:
        blind.append("pytest failed, although no verdict is red.")
    unpinned = [_UNPINNED] if needs_pins and not run.pins else []
    # What is not pinned could hide a failure, but cannot put one in doubt.
    unknown = [*blind, *(() if found.counts[Verdict.FAIL] else unpinned)]
    reasons = (*unknown, *map(summary.sentence, in_order), *fewer, *own_reasons(found, causes), *unpinned)
    return Judgement(_outcome(found, unknown, fewer), tuple(dict.fromkeys(reasons)), run, found, tuple(blind))


def _outcome(found: Judged, unknown: list[str], fewer: list[str]) -> Outcome:
    if unknown:
        return Outcome.UNKNOWN
    if found.counts[Verdict.FAIL] or fewer:
        return Outcome.RED
    return Outcome.UNKNOWN if found.red else Outcome.GREEN
