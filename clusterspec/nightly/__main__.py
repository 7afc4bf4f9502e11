"""Run the specification without a person: python -m nightly --inventory=FILE.

Exit status: 0 green, 1 red, 2 unknown, 3 refused. docs/nightly.md explains it.
"""

from __future__ import annotations

import argparse
import os
import re
import signal
import sys
from collections.abc import Callable
from dataclasses import replace
from pathlib import Path
from types import FrameType

from clusterspec import paths
from clusterspec.inventory import Inventory, load
from clusterspec.inventory.problem import Problem
from clusterspec.nightly import gate, night, reporting, shards
from clusterspec.nightly.order import Order, Refused, Shard
from clusterspec.nightly.outcome import Outcome
from clusterspec.nightly.profiles import PROFILES
from clusterspec.provisioning.provider import Options, Provider, provider_for
from clusterspec.runner.options import find_own_tools

ROOT = paths.ROOT
INTERRUPTED = 128 + signal.SIGTERM
"""The exit status of a shard or gate that was ended from outside: it has no outcome, and may be run again."""


def main(
    arguments: list[str] | None = None,
    root: Path = ROOT,
    provide: Callable[[Inventory, Options], Provider] = provider_for,
) -> int:
    """Run one command; return its exit status. root: the checkout whose specification runs."""
    given = _arguments(root, arguments)
    signal.signal(signal.SIGTERM, _interrupt)
    _take_credentials()
    find_own_tools()
    try:
        inventory = load(given.inventory)
        provider = provide(inventory, Options())
    except Problem as problem:
        print(f"error: {problem}", file=sys.stderr)
        return Outcome.UNKNOWN
    order = Order(
        inventory=inventory,
        file=given.inventory.absolute(),
        tier=given.tier,
        out=given.run_dir.absolute(),
        root=root,
        provider=provider,
        confirmed=given.confirm_target,
        shard=given.shard,
    )
    return _test(order) if given.test_channels else _run(order, given.gate)


def _run(order: Order, step: str | None) -> int:
    try:
        if order.shard and order.shard.number:
            return _shard(order, order.shard)
        with order.alone():
            return _gate(order, step) if step else _night(order)
    except Refused as refused:
        print(f"refused: {refused}", file=sys.stderr)
        return Outcome.REFUSED
    except (Problem, OSError) as problem:
        print(f"error: {problem}", file=sys.stderr)
        return Outcome.UNKNOWN
    except KeyboardInterrupt:
        print("interrupted: there is no outcome", file=sys.stderr)
        return INTERRUPTED


def _arguments(root: Path, arguments: list[str] | None) -> argparse.Namespace:
    """The command line, with the one inventory, shard and folder that this process has by its index."""
    parser = _parser(root)
    given = parser.parse_args(arguments)
    files: list[Path] = given.inventory
    shard: Shard | None = given.shard
    which = 0
    if shard:
        which, number = divmod(shard.number, shard.of + 1)
        given.shard = replace(shard, number=number)
        if which >= len(files):
            parser.error(f"--shard: the last index is {len(files) * (shard.of + 1) - 1}, not {shard.number}")
    elif len(files) > 1:
        parser.error("--inventory: several need --shard, whose index chooses one")
    if len({each.stem for each in files}) < len(files):
        parser.error("--inventory: two files have the same name, and would share their saved runs")
    given.inventory = files[which]
    if len(files) > 1:
        given.run_dir /= given.inventory.stem
    return given


def _parser(root: Path) -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser(
        prog="python -m nightly", description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument(
        "--inventory",
        type=Path,
        action="append",
        required=True,
        metavar="FILE",
        help="the cluster; with --shard there may be several, each with N + 1 indexes",
    )
    parser.add_argument(
        "--profile",
        "--tier",
        dest="tier",
        choices=PROFILES,
        default="conformance",
        help="the scenarios (conformance)",
    )
    parser.add_argument(
        "--run-dir",
        type=Path,
        default=root / "reports/out",
        metavar="FOLDER",
        help="the folder of saved runs (reports/out)",
    )
    parser.add_argument(
        "--confirm-target",
        metavar="NAME",
        help="name of a cluster, other than the lab, that may be disrupted",
    )
    parser.add_argument(
        "--gate", choices=gate.STEPS, help="run before and after an upgrade; the difference decides"
    )
    parser.add_argument(
        "--shard",
        type=_sharded,
        metavar="I/N@NIGHT",
        help="run one of N parts of the scenarios; 0/N waits for the others and ends the night. NIGHT: any name that "
        "only these processes have",
    )
    parser.add_argument(
        "--test-channels", action="store_true", help="only send a test message by each channel"
    )
    return parser


def _sharded(text: str) -> Shard:
    """The shard of the command line. Raises ValueError, which argparse reports."""
    numbers, _, night = text.partition("@")
    number, of = map(int, numbers.split("/"))
    if number < 0 or of < 1 or not re.fullmatch(r"[\w-]+", night):
        raise ValueError(text)
    return Shard(number, of, night)


def _shard(order: Order, shard: Shard) -> int:
    found = shards.run(order, shard)
    print(f"{shard} is {found.outcome.word}", *found.reasons, sep="\n- ")
    return found.outcome


def _night(order: Order) -> int:
    for problem in reporting.begin(order):
        print(f"problem: {problem}", file=sys.stderr)
    ended = night.run(order)
    print(ended.text)
    for problem in reporting.end(order, ended):
        print(f"problem: {problem}", file=sys.stderr)
    return ended.outcome


def _gate(order: Order, step: str) -> int:
    outcome, reason = gate.before(order) if step == "before" else gate.after(order)
    print(f"{order.inventory.cluster.name}: {reason}")
    return outcome


def _test(order: Order) -> int:
    found = reporting.test(order)
    for channel, result in found.items():
        print(f"{channel}: {result}")
    if not found:
        print("the inventory has no channel: see [nightly] in inventories/README.md")
    return Outcome.GREEN if found and not any("failed" in each for each in found.values()) else Outcome.RED


def _take_credentials() -> None:
    """Set a variable for each credential with a name in capitals. One named …CONFIG is the path of its file.

    The folder is that of systemd, or a Secret as a volume, which also has folders of its own.
    """
    folder = Path(os.environ.get("CREDENTIALS_DIRECTORY", os.devnull))
    for file in folder.iterdir() if folder.is_dir() else ():
        name = file.name.rpartition("clusterspec_")[2]
        if not name.isupper():
            continue
        value = str(file) if name.endswith("CONFIG") else file.read_text(encoding="utf-8").rstrip("\n")
        os.environ.setdefault(name, value)


def _interrupt(_number: int, _frame: FrameType | None) -> None:
    raise KeyboardInterrupt("SIGTERM")


if __name__ == "__main__":
    sys.exit(main())
