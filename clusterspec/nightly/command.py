"""The implementation shared by ``clusterspec nightly`` and ``python -m nightly``."""

# ruff: noqa: T201 - a command prints

from __future__ import annotations

import dataclasses
import os
import re
import signal
import sys
import time
from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from pathlib import Path
from types import FrameType

from clusterspec import text, userfiles
from clusterspec.inventory.problem import Problem
from clusterspec.nightly import channels, night, own_pins, shards
from clusterspec.nightly.order import Order, Refused, Shard
from clusterspec.nightly.outcome import Outcome
from clusterspec.runner.options import find_own_tools

INTERRUPTED = 128 + signal.SIGTERM
"""The exit status of an interrupted shard or upgrade gate, which has no outcome and may be run again."""


@dataclass(frozen=True, slots=True)
class Result:
    """A command's exit status and its data for JSON output."""

    status: int
    data: Mapping[str, object] = field(default_factory=dict[str, object])


def shard(written: str) -> Shard:
    """Parse a shard in the form I/N@NIGHT. Raises ValueError."""
    found = re.fullmatch(r"(\d{1,4})/(\d{1,4})@([\w-]{1,200})", written)
    if found is None or not int(found[2]):
        raise ValueError(f"--shard: {written} is not I/N@NIGHT, such as 1/3@monday")
    return Shard(int(found[1]), int(found[2]), found[3])


def chosen(files: Sequence[Path], index: Shard | None, out: Path) -> tuple[Path, Shard | None, Path]:
    """Select this process's inventory, shard and run folder by its shard index. Raises ValueError."""
    which, own = 0, index
    if index:
        which, number = divmod(index.number, index.of + 1)
        own = replace(index, number=number)
        if which >= len(files):
            raise ValueError(
                f"--shard: the last index is {len(files) * (index.of + 1) - 1}, not {index.number}"
            )
    elif len(files) > 1:
        raise ValueError("--inventory: several need --shard, whose index chooses one")
    if len({each.stem for each in files}) < len(files):
        raise ValueError("--inventory: two files have the same name, and would share their saved runs")
    return files[which], own, out / files[which].stem if len(files) > 1 else out


def prepare() -> None:
    """Set up signals, credentials and tools for a nightly run, before the inventory is loaded."""
    signal.signal(signal.SIGTERM, _interrupt)
    if files := os.environ.get("KUBECONFIG"):  # pytest runs in another folder
        listed = (Path(each).expanduser().absolute() for each in files.split(os.pathsep) if each)
        os.environ["KUBECONFIG"] = os.pathsep.join(map(str, listed))
    take_credentials()
    find_own_tools()


def take_credentials() -> None:
    """Export each upper-case file in $CREDENTIALS_DIRECTORY as an environment variable.

    A variable whose name ends in CONFIG gets the file's path instead of its content. The directory is either
    systemd's or a mounted Secret, which also contains subdirectories.
    """
    folder = Path(os.environ.get("CREDENTIALS_DIRECTORY", os.devnull))
    for file in folder.iterdir() if folder.is_dir() else ():
        name = file.name.rpartition("clusterspec_")[2]
        if not name.isupper():
            continue
        try:
            os.environ.setdefault(
                name, str(file) if name.endswith("CONFIG") else userfiles.text(file).rstrip("\n")
            )
        except (OSError, ValueError):
            # Continue, so that the other channels can report the resulting failures.
            print(f"problem: The credential {name} cannot be read as text.", file=sys.stderr)


def run(order: Order, *, test: bool = False, first: bool = False) -> Result:
    """Execute a nightly run or a shard, or only test the channels or send the first heartbeat."""
    order = own_pins.used(order)

    def chosen_work() -> Result:
        if test or first:
            return _first_heartbeat(order) if first else _channels(channels.test(order))
        if order.shard and order.shard.number:
            return _shard(order, order.shard)
        with order.alone():
            return _night(order)

    return guarded(chosen_work)


def guarded(work: Callable[[], Result]) -> Result:
    """Call ``work``, and convert a refusal, error or interruption into a result with an exit status."""
    try:
        return work()
    except Refused as refused:
        return _failed("refused", refused, Outcome.REFUSED)
    except (Problem, OSError) as problem:
        return _failed("error", problem, Outcome.UNKNOWN)
    except KeyboardInterrupt:
        return _failed("interrupted", "there is no outcome", INTERRUPTED)


def _failed(word: str, why: object, status: int) -> Result:
    print(f"{word}: {why}", file=sys.stderr)
    return Result(status, {"error": str(why)})


def _shard(order: Order, own: Shard) -> Result:
    found = shards.run(order, own)
    print(f"{own} is {found.outcome.word}", *map(text.clean, found.reasons), sep="\n- ")
    return Result(found.outcome, {"outcome": found.outcome.word, "reasons": found.reasons})


def _night(order: Order) -> Result:
    started = time.time()
    problems = _printed(channels.begin(order, started))
    ended = night.run(order, started)
    print(text.clean(ended.text), flush=True)
    problems += _printed(channels.end(order, ended))
    about = {
        each.name: getattr(ended, each.name) for each in dataclasses.fields(ended) if each.name != "tier"
    }
    data = {**about, "profile": ended.tier, "outcome": ended.outcome.word, "problems": problems}
    return Result(ended.outcome, data)


def _printed(report: Iterable[str]) -> list[str]:
    problems = [*report]
    for problem in problems:
        print(f"problem: {problem}", file=sys.stderr)
    return problems


def _first_heartbeat(order: Order) -> Result:
    if silent := order.admit():
        return _failed("error", silent[0], Outcome.UNKNOWN)
    order.out.mkdir(parents=True, exist_ok=True)
    return _channels(channels.first_heartbeat(order))


def _channels(found: Mapping[str, str]) -> Result:
    for channel, result in found.items():
        print(f"{channel}: {result}")
    if not found:
        print("the inventory has no channel: see [nightly] in inventories/README.md")
    well = found and all(each == channels.WORKS or each.startswith("not tried") for each in found.values())
    return Result(Outcome.GREEN if well else Outcome.RED, {"channels": found})


def _interrupt(_number: int, _frame: FrameType | None) -> None:
    raise KeyboardInterrupt("SIGTERM")
