"""Shares state between the pytest-xdist controller and its workers through files in the run's folder.

::

    turns/selection.json   the collected scenarios, which are the same in every worker
    turns/broken           why the target is unavailable; written by the controller
    turns/done             one line per finished scenario; a line "! reason" tells workers to stop waiting
    turns/alive            locked while the controller is running
    turns/<name>.made      a cached value that one process computed for all, with its timestamp
    turns/<topic>          JSON records from all processes, one per line (bootstraps, progress)
    turns/lock             shared lock of running scenarios; exclusive if a scenario needs the whole cluster
    turns/lock-<name>      exclusive lock of the scenario that needs the resource <name>

The files are removed after the run. They may contain secrets, so the folder is accessible only to its owner.
``flock`` is used directly, because locks must be shared or exclusive, and acquired all together or not at all.
"""

import contextlib
import fcntl
import json
import os
import shutil
import time
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from functools import partial
from pathlib import Path
from typing import Any

from clusterspec.core.state import atomic, permissions
from clusterspec.probes.waiting import Progress, Timeouts, eventually
from clusterspec.reports.record import codec
from clusterspec.reports.record.model import Scenario

STOPPED = "! "


@dataclass(frozen=True, slots=True)
class SelectedScenario:
    """A scenario that is going to run.

    `uses_target` is true if it needs the cluster, and `refresh` if it waits for the secondary DNS server to refresh
    its zone. `needs_new_cluster` is true if this run must build the cluster first. Before a user's cluster is rebuilt,
    `credentials` names those that the scenario will read, and `lacks` says what this machine lacks for it.
    """

    scenario: Scenario
    phase: str
    uses_target: bool
    refresh: bool = False
    needs_new_cluster: bool = False
    credentials: Sequence[str] = ()
    lacks: str = ""


@dataclass(frozen=True, slots=True)
class SharedRunState:
    """The files of one run. Safe to use from several processes at once."""

    folder: Path

    def select(self, selected: Sequence[SelectedScenario]) -> None:
        """Write the collected scenarios. Every worker writes the same."""
        entries = [codec.to_json(entry) for entry in selected]
        self._create_folder()
        atomic.write(self.folder / "selection.json", json.dumps(entries).encode())

    def selection(self) -> tuple[SelectedScenario, ...]:
        """The collected scenarios; empty before ``select``."""
        with contextlib.suppress(FileNotFoundError):
            entries = json.loads((self.folder / "selection.json").read_bytes())
            return tuple(
                SelectedScenario(**{**entry, "scenario": codec.from_json(Scenario, entry["scenario"])})
                for entry in entries
            )
        return ()

    def break_target(self, reason: str) -> None:
        """Record why the cluster is unavailable. Scenarios that need the cluster are then not run."""
        self._create_folder()
        atomic.write(self.folder / "broken", reason.encode("utf-8", "backslashreplace"))

    def broken(self) -> str:
        """Return why the cluster is unavailable, or "" if it is available."""
        with contextlib.suppress(FileNotFoundError):
            return (self.folder / "broken").read_text(encoding="utf-8")
        return ""

    def finish(self, scenario_id: str) -> None:
        """Record that a scenario has finished, whatever its verdict."""
        self._append(scenario_id)

    def add_record(self, topic: str, record: Mapping[str, Any]) -> None:
        """Add a record, as JSON values, to a topic."""
        self._append(json.dumps(record), topic)

    def records(self, topic: str) -> list[dict[str, Any]]:
        """The records of a topic so far."""
        return [json.loads(line) for line in self._read_lines(topic)]

    def follow(self, topic: str) -> Callable[[], list[dict[str, Any]]]:
        """A function that returns the records of a topic that were added since its last call."""
        offset = 0

        def read_new_records() -> list[dict[str, Any]]:
            nonlocal offset
            complete_lines = b""
            with contextlib.suppress(OSError), (self.folder / topic).open("rb") as file:
                file.seek(offset)
                complete_lines = b"".join(file.read().rpartition(b"\n")[:2])
            offset += len(complete_lines)
            with contextlib.suppress(ValueError):  # a full disk has truncated a line
                return [json.loads(line) for line in complete_lines.splitlines()]
            return []

        return read_new_records

    def cached(self, name: str, make: Callable[[], str], *, seconds: float, after: float = 0.0) -> str:
        """Return a text from the cache that all processes share, computing it if it is missing or too old.

        `make` computes the text. A cached text is too old after `seconds`, or if it predates the Unix time `after`.
        """
        self._create_folder()
        with open(
            self.folder / f"{name}.made", "a+", encoding="utf-8", opener=partial(os.open, mode=0o600)
        ) as file:
            fcntl.flock(file, fcntl.LOCK_EX)
            file.seek(0)
            cached_at, _, text = file.read().partition("\n")
            if cached_at and float(cached_at) > max(after, time.time() - seconds):
                return text
            text = make()
            file.truncate(0)
            file.write(f"{time.time()}\n{text}")
            return text

    def stop(self, reason: str) -> None:
        """Record that some scenarios will never finish, so that no worker waits for them."""
        self._append(f"{STOPPED}{reason}")

    def done(self) -> tuple[frozenset[str], str]:
        """Return the ids of the finished scenarios, and the reason given to `stop` ("" if it was not called)."""
        lines = self._read_lines("done")
        stopped = next((line.removeprefix(STOPPED) for line in lines if line.startswith(STOPPED)), "")
        return frozenset(line for line in lines if not line.startswith(STOPPED)), stopped

    @contextlib.contextmanager
    def turn(
        self, touches: frozenset[str] | None, *, timeouts: Timeouts, progress: Progress
    ) -> Iterator[None]:
        """Lock the given resources, or the whole cluster if None. The locks are released if the process dies."""
        self._create_folder()
        lock_modes = {"lock": fcntl.LOCK_EX if touches is None else fcntl.LOCK_SH}
        lock_modes |= {f"lock-{name}": fcntl.LOCK_EX for name in touches or ()}
        with contextlib.ExitStack() as held_locks:

            def try_lock() -> bool:
                # Take all locks or none, so that two scenarios cannot wait for each other.
                with contextlib.ExitStack() as attempt, contextlib.suppress(BlockingIOError):
                    for name, mode in lock_modes.items():
                        fcntl.flock(
                            attempt.enter_context((self.folder / name).open("a")), mode | fcntl.LOCK_NB
                        )
                    held_locks.push(attempt.pop_all())
                    return True
                return False

            eventually(
                try_lock,
                bool,
                expected="no other scenario touches the same resources",
                timeouts=timeouts,
                progress=progress,
            )
            yield

    @contextlib.contextmanager
    def alive(self) -> Iterator[None]:
        """Mark this run as alive until the block ends or the process dies."""
        self._create_folder()
        with (self.folder / "alive").open("w") as file:
            fcntl.flock(file, fcntl.LOCK_EX)
            yield

    def is_alive(self) -> bool:
        """Whether the run is alive."""
        try:
            with (self.folder / "alive").open() as file:
                fcntl.flock(file, fcntl.LOCK_SH | fcntl.LOCK_NB)
        except FileNotFoundError:
            return False
        except BlockingIOError, PermissionError:  # another user's run must not be cleaned up
            return True
        return False

    def clear(self) -> None:
        """Remove the files."""
        shutil.rmtree(self.folder, ignore_errors=True)

    def _create_folder(self) -> None:
        for folder in (self.folder.parent, self.folder):
            permissions.create_folder(folder, permissions.PRIVATE_FOLDER)
        # It may already exist as the parent of another folder. Some volumes do not support permissions.
        with contextlib.suppress(OSError):
            self.folder.chmod(0o700)

    def _read_lines(self, topic: str) -> list[str]:
        with contextlib.suppress(FileNotFoundError):
            return (self.folder / topic).read_text(encoding="utf-8").splitlines()
        return []

    def _append(self, line: str, topic: str = "done") -> None:
        # A single write, so that lines of several processes never mix.
        self._create_folder()
        file = os.open(self.folder / topic, os.O_WRONLY | os.O_APPEND | os.O_CREAT, 0o600)
        try:
            os.write(file, f"{line.replace(chr(10), ' ')}\n".encode())
        finally:
            os.close(file)
