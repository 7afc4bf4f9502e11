"""Runs pytest in a subprocess with a deadline."""

import contextlib
import os
import signal
import subprocess
import sys
from collections.abc import Generator, Sequence
from dataclasses import dataclass
from pathlib import Path

from clusterspec.core import paths, suites, text

GRACE_SECONDS = 900.0
"""Seconds that a run has after its deadline, to restore what it broke and to write its report."""
_VERDICT_EXIT_CODES = frozenset({0, 1})
_REASON_BY_EXIT_CODE = {
    2: "it was interrupted",
    3: "pytest itself failed",
    4: "pytest refused to start; the log has the reason",
    5: "no scenario was collected",
}
_IGNORED_VARIABLES = ("PYTEST_ADDOPTS", "PYTEST_PLUGINS")
"""Environment variables that could make a run skip scenarios silently."""


@dataclass(frozen=True, slots=True)
class ProcessResult:
    """How pytest exited.

    `code` is the exit status, or the negated number of the signal that killed the process. `late` means that pytest
    was stopped for exceeding its time limit; only then is `within` set to that limit in seconds.
    """

    code: int
    late: bool = False
    within: float = 0.0

    @property
    def why_unknown(self) -> str:
        """Why the run counts as neither passed nor failed; "" if pytest finished normally."""
        if self.late:
            return f"The run exceeded its deadline of {text.format_duration(self.within)}."
        if self.code in _VERDICT_EXIT_CODES:
            return ""
        signal_reason = f"pytest was killed by {signal.Signals(-self.code).name}" if self.code < 0 else ""
        return (
            "The run has no verdict: "
            f"{signal_reason or _REASON_BY_EXIT_CODE.get(self.code, f'exit status {self.code}')}."
        )


def run(arguments: Sequence[str], root: Path, within: float) -> ProcessResult:
    """Run pytest for at most ``within`` seconds, with this process's stdout and stderr.

    `root` is the working directory: a source checkout, the installed package, or the user's folder of scenarios.
    """
    is_checkout = root != paths.PACKAGE and not suites.is_own(root)
    pytest = (
        [sys.executable, "-m", "pytest", "-p", "no:cacheprovider"] if is_checkout else suites.pytest_command()
    )
    command = [*pytest, *arguments]
    environment = {name: value for name, value in os.environ.items() if name not in _IGNORED_VARIABLES}
    with _kill_group_on_exit(
        subprocess.Popen(command, cwd=root, env=environment, start_new_session=True)
    ) as process:
        try:
            return ProcessResult(process.wait(max(within, 0.0)))
        except subprocess.TimeoutExpired:
            process.terminate()
            with contextlib.suppress(subprocess.TimeoutExpired):
                process.wait(GRACE_SECONDS)
            return ProcessResult(process.poll() or -signal.SIGKILL, late=True, within=within)


@contextlib.contextmanager
def _kill_group_on_exit(process: subprocess.Popen[bytes]) -> Generator[subprocess.Popen[bytes]]:
    """Kill the process group on exit. An interrupted run first gets time to undo its disruptions."""
    try:
        yield process
    except BaseException:
        process.terminate()
        with contextlib.suppress(subprocess.TimeoutExpired):
            process.wait(GRACE_SECONDS)
        raise
    finally:
        if process.poll() is None:
            with contextlib.suppress(ProcessLookupError):
                os.killpg(process.pid, signal.SIGKILL)
            process.wait()
