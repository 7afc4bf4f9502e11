"""Decides whether an upgrade may stay, by the difference between a run before and one after it."""

from __future__ import annotations

from dataclasses import replace

from clusterspec import text
from clusterspec.nightly import memory
from clusterspec.nightly.judgement import Judgement, specification
from clusterspec.nightly.order import Order
from clusterspec.nightly.outcome import Outcome
from clusterspec.reports import changes, history, store
from clusterspec.reports.model import Verdict
from clusterspec.reports.past import Past

STEPS = ("before", "after")


def before(order: Order) -> tuple[Outcome, str]:
    """Run the profile and remember the run. Scenarios may be red, but they must have been observed."""
    missing = order.preflight()
    found = specification(order, order.inventory.nightly.deadline)
    if found.run is None or not found.run.finished or found.run.interrupted:
        return Outcome.UNKNOWN, f"do not upgrade: {_first(found, missing)}"
    memory.write(order.memory, replace(memory.read(order.memory), gate=found.run.id))
    passed = found.counts.get(Verdict.PASS.value, 0)
    return Outcome.GREEN, f"upgrade: {text.counted(passed, 'scenario')} that pass now must pass afterwards"


def after(order: Order) -> tuple[Outcome, str]:
    """Run the profile again, and compare it with the remembered run."""
    name = memory.read(order.memory).gate
    try:
        then = history.summary(store.run_folder(order.out, name))
    except (ValueError, store.UnreadableRun):
        return Outcome.UNKNOWN, "there is no run from before the upgrade: begin with --gate=before"
    missing = order.preflight()
    found = specification(order, order.inventory.nightly.deadline)
    if found.run is None or not found.run.finished or found.run.interrupted:
        return Outcome.UNKNOWN, f"nothing is known about the upgrade: {_first(found, missing)}"
    return compared(then, history.summary(store.run_folder(order.out, found.run.id)))


def compared(then: Past, now: Past) -> tuple[Outcome, str]:
    """Judge what passed before: it must pass now. What was red may stay so, but must have no further finding."""
    passed = [name for name, verdict in then.verdicts.items() if verdict is Verdict.PASS]
    changed = {name: now.verdicts.get(name) for name in passed if now.verdicts.get(name) is not Verdict.PASS}
    # A scenario that was left out, or is no longer supported, has not seen anything break.
    broken = [name for name, verdict in changed.items() if verdict in {Verdict.FAIL, Verdict.PLANNED}]
    findings = changes.of_findings(then, now)
    further = [str(finding) for finding in findings.new if not {*finding.scenarios} & {*broken}]
    if not passed and not further:
        return Outcome.UNKNOWN, f"no scenario passed before the upgrade, in the run {then.id}"
    if broken:
        causes = dict.fromkeys(now.causes[name] for name in broken if name in now.causes)
        why = f" ({text.listed(list(causes))})" if causes else ""
        also = f"; also new: {text.listed(further)}" if further else ""
        return Outcome.RED, f"undo the upgrade: it broke {_titles(broken, then)}{why}{also}"
    if further:
        return Outcome.RED, f"undo the upgrade: it brought {text.listed(further)}"
    # A scenario that was red and is now undecided may hide a new finding as well.
    unseen = [
        *changed,
        *(name for name, verdict in then.verdicts.items() if _is_lost(verdict, now.verdicts.get(name))),
    ]
    if unseen:
        return Outcome.UNKNOWN, f"nothing is known about {_titles(unseen, then)}"
    if doubtful := [str(finding) for finding in findings.unknown if finding in now.findings]:
        return Outcome.UNKNOWN, f"it is not known whether the upgrade brought {text.listed(doubtful)}"
    rest = {"mended": findings.mended, "still there": findings.still_there}
    remarks = "".join(f"; {word}: {text.listed([*map(str, found)])}" for word, found in rest.items() if found)
    if blind := _red_without_findings(now):
        remarks += f"; red before too, without a cause that could be compared: {_titles(blind, now)}"
    return (
        Outcome.GREEN,
        f"the upgrade may stay: all {len(passed)} scenarios that passed before it pass{remarks}",
    )


def _red_without_findings(run: Past) -> list[str]:
    explained = {name for finding in run.findings for name in finding.scenarios}
    return [
        name for name, verdict in run.verdicts.items() if verdict is Verdict.FAIL and name not in explained
    ]


def _is_lost(then: Verdict, now: Verdict | None) -> bool:
    return then is Verdict.FAIL and now in {Verdict.UNKNOWN, Verdict.NOT_RUN}


def _titles(names: list[str], run: Past) -> str:
    listed = text.listed([f"“{run.names[name]}”" for name in names], 4)
    return listed if len(names) == 1 else f"{len(names)} scenarios: {listed}"


def _first(found: Judgement, missing: tuple[str, ...]) -> str:
    return next(iter((*found.reasons, *missing)), "the run has no verdict")
