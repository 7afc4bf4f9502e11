"""``nightly --gate``: run the nightly scenarios before and after an upgrade, and compare the results."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from dataclasses import replace

from clusterspec import text
from clusterspec.findings.slugs import format_reason
from clusterspec.nightly import command, memory
from clusterspec.nightly.judged_run import specification
from clusterspec.nightly.order import Order
from clusterspec.nightly.outcome import Outcome
from clusterspec.reports import store
from clusterspec.reports.digest import Entry, digest
from clusterspec.reports.findings import of_results
from clusterspec.reports.judge import Judged, judge
from clusterspec.reports.model import Cause, Run, Verdict
from clusterspec.verify import verdict
from clusterspec.verify.comparison import Comparison
from clusterspec.verify.verdict import Verification

STEPS = ("before", "after")


def run(order: Order, step: str) -> command.Result:
    """Run the "before" or "after" step and print its outcome. In a sharded Job, only shard 0 does this."""
    if order.shard and order.shard.number:
        return command.run(order)

    def alone() -> command.Result:
        with order.alone():
            outcome, reason = before(order) if step == "before" else after(order)
        print(f"{order.inventory.cluster.name}: {text.clean(reason)}")  # noqa: T201 - a command prints
        return command.Result(outcome, {"outcome": outcome.word, "reasons": [reason]})

    return command.guarded(alone)


def before(order: Order) -> tuple[Outcome, str]:
    """Run the profile and remember the run. Scenarios may be red, but they must have been observed."""
    then, why_not = _whole_run(order)
    if then is None:
        return Outcome.UNKNOWN, f"do not upgrade: {why_not}"
    memory.write(order.memory, replace(memory.read(order.memory), gate=then.id))
    passed = len(Comparison.of_repetition(then).must_pass)
    return Outcome.GREEN, f"upgrade: {text.counted(passed, 'scenario')} that pass now must pass afterwards"


def after(order: Order) -> tuple[Outcome, str]:
    """Run the profile again, and compare it with the remembered run."""
    name = memory.read(order.memory).gate
    try:
        then = store.load(store.run_folder(order.out, name))
    except (ValueError, store.UnreadableRun):
        return Outcome.UNKNOWN, "there is no run from before the upgrade: begin with --gate=before"
    now, why_not = _whole_run(order)
    if now is None:
        return Outcome.UNKNOWN, f"nothing is known about the upgrade: {why_not}"
    return advice(then, now)


def advice(then: Run, now: Run) -> tuple[Outcome, str]:
    """Compare two runs as ``verify`` does, and advise whether to keep the upgrade."""
    comparison, judged = Comparison.of_repetition(then), judge(now)
    found = verdict.compare(comparison, [digest(now, judged)], now.scenarios)
    if found.colour == "red":
        return Outcome.RED, f"undo the upgrade: {_damage(found, comparison.must_pass)}"
    if not comparison.must_pass:
        return Outcome.UNKNOWN, f"no scenario passed before the upgrade, in the run {then.id}"
    if found.colour == "unknown":
        names = {scenario.id: scenario.name for scenario in (*then.scenarios, *now.scenarios)}
        return Outcome.UNKNOWN, _doubt(found, names)
    passed = f"all {len(comparison.must_pass)} scenarios that passed before it pass"
    return Outcome.GREEN, f"the upgrade may stay: {'; '.join((passed, *_remarks(found, judged)))}"


def _whole_run(order: Order) -> tuple[Run | None, str]:
    """Run the profile. Return the run if it finished, or else the reason why it did not."""
    missing = order.preflight()
    found = specification(order, order.inventory.nightly.deadline)
    if found.run and found.run.finished and not found.run.interrupted:
        return found.run, ""
    return None, next(iter((*found.reasons, *missing)), "the run has no verdict")


def _damage(found: Verification, passed: Mapping[str, str]) -> str:
    breaking = [entry for entry in found.problems if not passed.keys().isdisjoint(entry.scenarios)]
    further = _listed(entry.cause for entry in found.problems if entry not in breaking)
    if not breaking:
        return f"it introduced {further}"
    causes = [*dict.fromkeys(entry.cause.name for entry in breaking if entry.cause.name)]
    why = f" ({text.listed(causes)})" if causes else ""
    return f"it broke {_titles_of(breaking, passed)}{why}{further and f'; also new: {further}'}"


def _doubt(found: Verification, names: Mapping[str, str]) -> str:
    if unseen := [entry for entry in found.unobserved if not entry.cause.object or entry.cause.suspect]:
        return f"nothing is known about {_titles_of(unseen, names)}"
    if found.unobserved:
        return f"it is not known whether the upgrade introduced {_listed(entry.cause for entry in found.unobserved)}"
    return f"nothing is known about the upgrade: {found.flaws[0]}"


def _remarks(found: Verification, judged: Judged) -> list[str]:
    explained = {scenario for finding in of_results(judged.results) for scenario in finding.scenarios}
    failed = (result.scenario for result in judged.results if result.verdict is Verdict.FAIL)
    unexplained = [scenario.name for scenario in failed if scenario.id not in explained]
    remarks = {
        "resolved": _listed(found.mended),
        "still there": _listed(cause for cause in (*found.still_there, *found.unrelated) if cause.object),
        "red before too, without a cause that could be compared": _titles(unexplained) if unexplained else "",
    }
    return [f"{words}: {which}" for words, which in remarks.items() if which]


def _listed(causes: Iterable[Cause]) -> str:
    names = [
        f"{cause.object}: {format_reason(cause.reason)}" if cause.object else cause.message
        for cause in causes
    ]
    return text.listed(names) if names else ""


def _titles_of(entries: Iterable[Entry], names: Mapping[str, str]) -> str:
    scenarios = dict.fromkeys(scenario for entry in entries for scenario in entry.scenarios)
    return _titles([names[scenario] for scenario in scenarios if scenario in names])


def _titles(names: list[str]) -> str:
    listed = text.listed([f"“{name}”" for name in names], 4)
    return listed if len(names) == 1 else f"{len(names)} scenarios: {listed}"
