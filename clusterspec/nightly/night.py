"""Executes a nightly run: preflight, scenarios, evaluation, fault injection and report publication."""

from __future__ import annotations

import contextlib
import time
from collections.abc import Generator
from dataclasses import dataclass, field
from datetime import date

from clusterspec import text
from clusterspec.faults.catalogue import discover
from clusterspec.inventory.problem import Problem
from clusterspec.nightly import bucket, news, own_pins, planted_fault, session, shards
from clusterspec.nightly.judged_run import Judgement, Shelf, specification
from clusterspec.nightly.order import Order, Refused
from clusterspec.nightly.outcome import Night, Outcome
from clusterspec.nightly.publication import publication
from clusterspec.reports import archive, store

PLANTED = "planted"
"""The subfolder for fault-injection runs, which keeps them out of the history."""


@dataclass
class _Watch:
    """Times the phases of a nightly run and tracks the time left until its deadline."""

    deadline: float
    started: float
    begun: float = field(default_factory=time.monotonic)
    phases: dict[str, float] = field(default_factory=dict[str, float])

    @property
    def left(self) -> float:
        return self.deadline - (time.monotonic() - self.begun)

    @contextlib.contextmanager
    def phase(self, name: str) -> Generator[None]:
        begun = time.monotonic()
        try:
            yield
        finally:
            self.phases[name] = time.monotonic() - begun


def run(order: Order, started: float | None = None) -> Night:
    """Execute a nightly run and return its outcome. An internal error makes the outcome unknown.

    ``started`` is the Unix time that was reported as the start, by default now.
    """
    watch = _Watch(order.inventory.nightly.deadline, time.time() if started is None else started)
    found, fault = Judgement(Outcome.UNKNOWN, ()), ""
    try:
        with _lab_removed(order):
            with watch.phase("preflight"):
                missing = order.preflight()
            with watch.phase("run"):
                found = (
                    shards.joined(order, order.shard, watch.left)
                    if order.shard
                    else specification(order, watch.left, how=order.drills_in_turn(str(watch.started)))
                )
            if found.outcome is Outcome.GREEN and order.plants and not _maintenance(order, watch):
                with watch.phase("fault"):
                    fault, blind = _blind(order, found, watch.left)
                found = _worse(found, blind)
            if not _maintenance(order, watch):
                found = _worse(found, own_pins.make(order, found, watch.left))
        if found.outcome is not Outcome.GREEN:
            found = _worse(found, missing)
        if found.run is not None:
            shown = publication(order.out, found.run.id, order.inventory.nightly.pages)
            found = _worse(found, (*shown, *bucket.copied(order, found.run.id)))
        archive.thin_out(order.out)
    except Refused as refused:
        found = Judgement(Outcome.REFUSED, (str(refused),))
    except Problem as problem:
        found = _worse(found, (str(problem),))
    except KeyboardInterrupt as interrupt:
        if order.shard:  # an evicted pod is restarted
            raise
        found = _worse(found, (f"The nightly run was interrupted: {interrupt or 'Ctrl-C'}.",))
    except Exception as error:  # noqa: BLE001 - every error must be reported to the user
        found = _worse(found, (f"The nightly run crashed: {type(error).__name__}: {error}",))
    short = found.short
    return Night(
        cluster=order.inventory.cluster.name,
        tier=order.tier,
        outcome=found.outcome,
        started=watch.started,
        finished=time.time(),
        reasons=found.reasons,
        run_id=found.run.id if found.run else "",
        counts=found.counts,
        phases=watch.phases,
        fault=fault,
        maintenance=_maintenance(order, watch),
        remarks=(*own_pins.remarks(order, found), *found.remarks),
        findings=news.findings_of(found.judged) if found.judged else (),
        verdicts={result.scenario.id: result.verdict for result in found.judged.results}
        if found.judged
        else {},
        scope=short.scope if short else "",
        to_pin=short.to_pin if short else "",
    )


def _maintenance(order: Order, watch: _Watch) -> str:
    """Describe the maintenance window that the run has overlapped so far, or return ""."""
    now = time.time()
    touched = [each for each in order.inventory.nightly.maintenance if each.touches(watch.started, now)]
    return str(max(touched, key=lambda window: window.end)) if touched else ""


def _worse(found: Judgement, reasons: tuple[str, ...]) -> Judgement:
    """Add reasons to an evaluation. Any reason turns a green outcome into unknown."""
    outcome = Outcome.UNKNOWN if reasons and found.outcome is Outcome.GREEN else found.outcome
    new = [each for each in reasons if not any(each.rstrip(".") in known for known in found.reasons)]
    return Judgement(outcome, (*found.reasons, *new), found.run, found.judged)


def _blind(order: Order, found: Judgement, within: float) -> tuple[str, tuple[str, ...]]:
    """Inject today's fault. Return its name, and any reasons why the suite cannot be trusted."""
    target = order.provider.attach()
    faults = [each for each in discover().values() if order.is_lab or each.harmless]
    if found.judged is None or not (
        plan := planted_fault.planned(faults, date.today(), found.judged, target)  # noqa: DTZ011 - the local date
    ):
        return "", ("No fault could be injected that a scenario of this run would detect.",)
    shelf = Shelf.now(order.out / PLANTED)
    # Use no workers: a worker that attaches after the injection might not reach the cluster.
    arguments = [*order.arguments(shelf.out), f"--fault={plan.fault.slug}", *plan.tests]
    ended = session.run(arguments, order.folder, within)
    try:
        seen = planted_fault.unseen(plan, shelf.added())
    except store.UnreadableRun as problem:
        seen = (text.sentence(f"The fault {plan.fault.slug} could not be injected: {problem}"),)
    return plan.fault.slug, (*([ended.why_unknown] if ended.why_unknown else []), *seen)


@contextlib.contextmanager
def _lab_removed(order: Order) -> Generator[None]:
    """Remove the lab at the end, unless one was there before."""
    generation = getattr(order.provider, "generation", None)
    ours = generation is not None and not generation()
    try:
        yield
    finally:
        if ours:
            order.provider.destroy()
