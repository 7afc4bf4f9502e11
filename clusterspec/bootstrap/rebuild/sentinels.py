"""Runs the user's commands that test whether data survives a rebuild, and those that find leftover resources.

A sentinel is a random marker value that is written ("planted") before the destroy and read back after the rebuild.

In every function, `variables` supplies the environment of the commands. It is a mapping, a function that returns a
context manager with the environment for a given command, or None to inherit this process's environment.
"""

import secrets
import subprocess
from collections.abc import Callable, Mapping, Sequence
from contextlib import AbstractContextManager, nullcontext, suppress
from typing import get_args

from clusterspec.bootstrap.rebuild import live
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.target import canaries
from clusterspec.target.inventory import ParsedInventory
from clusterspec.target.inventory.problem import UserError
from clusterspec.target.inventory.rebuild import Rebuild, Sentinel, SentinelName

Variables = Mapping[str, str] | Callable[[Sequence[str]], AbstractContextManager[Mapping[str, str]]] | None
_TIMEOUT_SECONDS = 600


def list_untested_kinds(rebuild: Rebuild) -> list[SentinelName]:
    """The kinds of data without a sentinel: whether they survive is not tested."""
    return [name for name in get_args(SentinelName) if name not in rebuild.sentinels]


def write_test_data(rebuild: Rebuild, variables: Variables = None) -> dict[str, str]:
    """Plant every sentinel, and return their texts. Raises UserError if a command fails, or the text cannot be read."""
    planted: dict[str, str] = {}
    for name, commands in rebuild.sentinels.items():
        text = f"clusterspec-{secrets.token_hex(8)}"
        process = _run([word.replace("{value}", text) for word in commands.plant], rebuild, variables)
        if process.returncode != 0 or _read(commands, rebuild, variables) != text:
            raise UserError(
                f"the test data for the sentinel {name} could not be written",
                f"correct rebuild.sentinels.{name}",
            )
        planted[name] = text
    return planted


def keep_canary_records(inventory: ParsedInventory) -> None:
    """Copy the canary records to this machine, so that the first run on the new cluster requires the old data."""
    cluster = inventory.cluster
    if cluster.canaries and cluster.identity:
        # A cluster that is rebuilt because it is broken may not respond.
        with suppress(CannotObserve):
            canaries.copy_records(
                live.connect_api(inventory), canaries.get_state_folder(cluster.name), cluster.identity
            )


def find_lost_sentinels(
    rebuild: Rebuild, planted: Mapping[str, str], variables: Variables = None
) -> list[str]:
    """Return the names of the sentinels whose current value differs from the value in `planted`."""
    current_values: dict[str, str] = {
        name: _read(commands, rebuild, variables) for name, commands in rebuild.sentinels.items()
    }
    return [name for name, text in planted.items() if current_values.get(name) != text]


def _read(commands: Sentinel, rebuild: Rebuild, variables: Variables) -> str:
    process = _run(commands.read, rebuild, variables)
    return process.stdout.strip() if process.returncode == 0 else ""


def list_leftovers(rebuild: Rebuild, variables: Variables = None) -> list[str]:
    """Return the leftovers that the user's commands find after the destroy, and any command failures."""
    leftovers: list[str] = []
    for name, command in rebuild.residue.items():
        process = _run(command, rebuild, variables)
        if process.returncode != 0:
            leftovers.append(f"{name}: the command exited with status {process.returncode}")
        leftovers += [f"{name}: {line.strip()}" for line in process.stdout.splitlines() if line.strip()]
    return leftovers


def _run(command: Sequence[str], rebuild: Rebuild, variables: Variables) -> subprocess.CompletedProcess[str]:
    scope = variables(command) if callable(variables) else nullcontext(variables)
    try:
        with scope as environment:
            return subprocess.run(
                command,
                cwd=rebuild.root,
                env=environment,
                stdin=subprocess.DEVNULL,
                capture_output=True,
                errors="replace",
                timeout=_TIMEOUT_SECONDS,
                check=False,
            )
    except subprocess.TimeoutExpired:
        reason = f"did not finish within {_TIMEOUT_SECONDS} s"
    except OSError as error:
        reason = f"cannot start: {error.strerror}"
    raise UserError(f"{command[0]} {reason}", "correct [rebuild]")
