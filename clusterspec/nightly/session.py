"""Runs pytest in a subprocess with a deadline."""

from __future__ import annotations

import contextlib
import os
import signal
import subprocess
import sys
from collections.abc import Generator, Sequence
from dataclasses import dataclass
from pathlib import Path

from clusterspec import paths, suites, text

GRACE = 900.0
"""Seconds that a run has after its deadline, to restore what it broke and to write its report."""
_VERDICTS = frozenset({0, 1})
_REASONS = {
    2: "it was interrupted",
    3: "pytest itself failed",
    4: "pytest refused to start; the log has the reason",
    5: "no scenario was collected",
}
_NARROWING = ("PYTEST_ADDOPTS", "PYTEST_PLUGINS")
"""Environment variables that could make a run skip scenarios silently."""


@dataclass(frozen=True, slots=True)
class Ended:
    """How pytest exited. ``code`` is negative for a signal. ``late`` means that the deadline stopped it."""

    code: int
    late: bool = False
    within: float = 0.0

    @property
    def why_unknown(self) -> str:
        """Why the run has no verdict; "" if it has one."""
        if self.late:
            return f"The run had not ended after {text.duration(self.within)}, its deadline."
        if self.code in _VERDICTS:
            return ""
        ended = f"it was ended by {signal.Signals(-self.code).name}" if self.code < 0 else ""
        return f"The run has no verdict: {ended or _REASONS.get(self.code, f'exit status {self.code}')}."


def run(arguments: Sequence[str], root: Path, within: float) -> Ended:
    """Run pytest for at most ``within`` seconds, with this process's stdout and stderr.

    root: a checkout, the installed package, or the user's suite.
    """
    configured = root != paths.PACKAGE and not suites.is_own(root)
    pytest = (
        [sys.executable, "-m", "pytest", "-p", "no:cacheprovider"] if configured else suites.pytest_command()
    )
    command = [*pytest, *arguments]
    environment = {name: value for name, value in os.environ.items() if name not in _NARROWING}
    with _own_group(subprocess.Popen(command, cwd=root, env=environment, start_new_session=True)) as process:
        try:
            return Ended(process.wait(max(within, 0.0)))
        except subprocess.TimeoutExpired:
            process.terminate()
            with contextlib.suppress(subprocess.TimeoutExpired):
                process.wait(GRACE)
            return Ended(process.poll() or -signal.SIGKILL, late=True, within=within)


@contextlib.contextmanager
def _own_group(process: subprocess.Popen[bytes]) -> Generator[subprocess.Popen[bytes]]:
    """Kill the process group on exit. An interrupted run first gets time to undo its disruptions."""
    try:
        yield process
    except BaseException:
        process.terminate()
        with contextlib.suppress(subprocess.TimeoutExpired):
            process.wait(GRACE)
        raise
    finally:
        if process.poll() is None:
            with contextlib.suppress(ProcessLookupError):
                os.killpg(process.pid, signal.SIGKILL)
            process.wait()
