"""Data that must survive a rebuild, planted and read by the owner's commands; and what is left after a destroy."""

from __future__ import annotations

import secrets
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import get_args

from clusterspec.inventory.problem import Problem
from clusterspec.inventory.rebuild import Rebuild, Sentinel, SentinelName
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.vantage import Completed, LocalVantage

_IN_FOLDER = ("sh", "-c", 'cd -- "$0" && exec "$@"')
_HERE = LocalVantage("the operator's workstation")
_SECONDS = 600.0


def missing(rebuild: Rebuild) -> list[SentinelName]:
    """The kinds of data without a sentinel: whether they survive is not tested."""
    return [name for name in get_args(SentinelName) if name not in rebuild.sentinels]


def plant(rebuild: Rebuild) -> dict[str, str]:
    """Plant every sentinel, and return their texts. Raises Problem if a command fails, or the text cannot be read."""
    planted: dict[str, str] = {}
    for name, sentinel in rebuild.sentinels.items():
        text = f"clusterspec-{secrets.token_hex(8)}"
        done = _run([word.replace("{value}", text) for word in sentinel.plant], rebuild.root)
        if done.returncode != 0 or _read(sentinel, rebuild.root) != text:
            raise Problem(
                f"the sentinel {name} could not be planted",
                f"correct rebuild.sentinels.{name}; nothing was destroyed",
            )
        planted[name] = text
    return planted


def lost(rebuild: Rebuild, planted: Mapping[str, str]) -> list[str]:
    """The sentinels whose text is no longer there."""
    there: dict[str, str] = {
        name: _read(sentinel, rebuild.root) for name, sentinel in rebuild.sentinels.items()
    }
    return [name for name, text in planted.items() if there.get(name) != text]


def _read(sentinel: Sentinel, root: Path) -> str:
    done = _run(sentinel.read, root)
    return done.stdout.strip() if done.returncode == 0 else ""


def residue(rebuild: Rebuild) -> list[str]:
    """What the owner's commands still find after the destroy, or could not look for."""
    found: list[str] = []
    for name, command in rebuild.residue.items():
        done = _run(command, rebuild.root)
        if done.returncode != 0:
            found.append(f"{name}: the command ended with {done.returncode}")
        found += [f"{name}: {line.strip()}" for line in done.stdout.splitlines() if line.strip()]
    return found


def _run(command: Sequence[str], root: Path) -> Completed:
    try:
        return _HERE.run((*_IN_FOLDER, str(root), *command), timeout=_SECONDS)
    except CannotObserve as error:
        raise Problem(f"{command[0]} did not work: {error.because}", "correct [rebuild]") from error
