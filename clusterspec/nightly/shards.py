"""Runs one shard of a nightly run, or merges the results of all shards.

::

    OUT/shards/NIGHT/durations.json   the previous run's durations, so that all shards split the scenarios alike
    OUT/shards/NIGHT/2/runs/          shard 2's runs; more than one if it was interrupted and restarted
    OUT/shards/NIGHT/2/left.json      shard 2's result, written when it finishes
"""

from __future__ import annotations

import json
import os
import shutil
import time
from collections.abc import Mapping
from contextlib import suppress
from dataclasses import dataclass, replace
from pathlib import Path

from clusterspec import text
from clusterspec.inventory.problem import Problem
from clusterspec.nightly.judged_run import Judgement, concluded, specification, without_record
from clusterspec.nightly.order import Order, Refused, Shard
from clusterspec.nightly.profiles import PROFILES
from clusterspec.probes.waiting import NeverHappened, Timeouts, eventually
from clusterspec.reports import codec, merging, store
from clusterspec.state import atomic
from clusterspec.state.formats import Format, Newer, Unreadable

_ALONE = "bootstrap or disruptive"
"""Scenarios that are never sharded. Shard 0 runs them after all other shards have finished."""
_LOOK = 2.0
"""The interval between polls for shard results, in seconds."""
_LEFT = "left.json"
FORMAT = Format("result of a shard")


@dataclass(frozen=True, slots=True)
class Left:
    """A shard's result: its run id ("" if nothing was saved), and any reasons why the run is unreliable."""

    run: str = ""
    blind: tuple[str, ...] = ()
    schema: int = FORMAT.version


def run(order: Order, shard: Shard) -> Judgement:
    """Run one shard of the scenarios once.

    An interrupted shard writes no result, and may be run again. Raises ``Refused``.
    """
    folder = _folder(order, shard)
    try:
        order.admit()
        # These options do not narrow the selection by themselves.
        how = (f"--durations-path={_durations(order, shard)}", "--splitting-algorithm=least_duration")
        within, turn = order.inventory.nightly.deadline, order.drills_in_turn(shard.night)
        found = specification(replace(order, out=folder), within, _divided(order, shard), (*how, *turn))
    except Refused as refused:
        _leave(folder, without_record([text.sentence(str(refused))]))
        raise
    except Problem as problem:
        found = without_record([text.sentence(str(problem))])
    except Exception as error:  # noqa: BLE001 - every error must be reported to the user
        found = without_record([text.sentence(f"The shard crashed: {type(error).__name__}: {error}")])
    _leave(folder, found)
    return found


def joined(order: Order, end: Shard, within: float) -> Judgement:
    """Wait for all shards, run the unsharded scenarios, and evaluate everything as one run.

    ``within`` is the total time limit in seconds. A shard that misses it is reported and makes the outcome unknown.
    """
    begun = time.monotonic()
    missing = _missing(order, end, within)
    left = {each: _read(_folder(order, each)) for each in end.others if each not in missing}
    blind = [f"{each} is missing: it had not ended after {text.duration(within)}." for each in missing]
    blind += [f"{each}: {why}" for each, one in left.items() for why in one.blind]
    if order.tier == "all" and not missing:
        rest = within - (time.monotonic() - begun)
        turn = order.drills_in_turn(end.night)
        alone = specification(replace(order, out=_folder(order, end)), rest, ("-m", _ALONE), turn)
        left[end] = Left(alone.run.id if alone.run else "", alone.blind)
        blind += alone.blind
    return _merged(order, end, left, blind)


def _missing(order: Order, end: Shard, within: float) -> list[Shard]:
    """Wait for every shard's result, and return the shards that did not finish in time."""

    def running() -> list[Shard]:
        return [each for each in end.others if not (_folder(order, each) / _LEFT).exists()]

    try:
        return eventually(
            running,
            lambda left: not left,
            expected="all shards have ended",
            timeouts=Timeouts(within=max(within, 0.0), every=_LOOK),
        )
    except NeverHappened:
        return running()


def _merged(order: Order, end: Shard, left: Mapping[Shard, Left], blind: list[str]) -> Judgement:
    parts, broken_off = dict[Path, str](), list[Path]()
    for shard in (*end.others, end):
        # For a shard that did not finish, use whatever its last run recorded.
        runs = store.folders(_folder(order, shard))
        last = left[shard].run if shard in left else next((each.name for each in runs), "")
        selection = " ".join(_divided(order, shard) if shard.number else ("-m", _ALONE))
        parts |= {each: selection for each in runs if each.name == last}
        broken_off += [each for each in runs if each.name != last]
    if not parts:
        return without_record([*blind, "No shard left a record."])
    tier = " ".join(PROFILES[order.tier])
    try:
        merged = merging.merge(order.out, parts, tier, broken_off=broken_off)
    except store.UnreadableRun as problem:
        return without_record([*blind, text.sentence(str(problem))])
    _forget_others(order, end)
    return concluded(merged, blind, tier, needs_pins=order.own_pins is None)


def _divided(order: Order, shard: Shard) -> tuple[str, ...]:
    """The options of pytest and pytest-split that select the scenarios of a shard."""
    together = " and ".join([*PROFILES[order.tier][1:], f"not ({_ALONE})"])
    return ("-m", together, "--splits", str(shard.of), "--group", str(shard.number))


def _durations(order: Order, shard: Shard) -> Path:
    """The file with the seconds of each test in the last run. The first shard writes it for all."""
    night = _folder(order, shard).parent
    file, own = night / "durations.json", night / f"durations-{shard.number}.json"
    if not file.exists():
        seconds: dict[str, float] = {}
        with suppress(store.UnreadableRun):
            last = store.load(next(iter(store.folders(order.out)), order.out))
            seconds = {each.node: each.seconds for each in last.scenarios if each.seconds}
        atomic.write(own, json.dumps(seconds).encode())
        with suppress(FileExistsError):
            os.link(own, file)
    return file


def _folder(order: Order, shard: Shard) -> Path:
    return order.out / "shards" / shard.night / str(shard.number)


def _leave(folder: Path, found: Judgement) -> None:
    left = Left(found.run.id if found.run else "", found.blind)
    FORMAT.write(folder / _LEFT, codec.to_json(left))


def _read(folder: Path) -> Left:
    try:
        return FORMAT.read(folder / _LEFT, lambda document: codec.from_json(Left, document))
    except Newer:
        return Left(blind=("It has a newer version of clusterspec.",))
    except Unreadable as problem:
        return Left(blind=(text.sentence(f"Its result cannot be read: {problem.why}"),))


def _forget_others(order: Order, end: Shard) -> None:
    """Remove the shard folders of earlier nightly runs."""
    night = _folder(order, end).parent
    for each in night.parent.iterdir():
        if each != night:
            shutil.rmtree(each, ignore_errors=True)
