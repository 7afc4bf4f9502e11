"""Former helpers for remote commands. `ExecVantage.run` now proves by itself that a result is complete."""

from __future__ import annotations

import re
import shlex
from typing import TYPE_CHECKING

from clusterspec.probes.network.relay import OUTPUT_LOST, format_command
from clusterspec.probes.outcomes import CannotObserve

if TYPE_CHECKING:
    from collections.abc import Sequence

    from clusterspec.probes.vantage import Completed, Vantage

# The last line proves that the program ran; without it, the prefix failed.
_RUN_SCRIPT = '"$@"; code=$?; echo >&2; echo >&2 --ended-- $code; exit $code'
_EXIT_MARKER = re.compile(r"\n--ended-- (\d+)\n")
_NOT_RUN = {126, 127}  # exit codes of the shell: not executable, not found
_READ_ATTEMPTS = 3


def wrap_command(prefix: Sequence[str], argv: Sequence[str], *, joined: bool) -> tuple[str, ...]:
    """Return a command that runs a program through the prefix and prints a marker to prove that it ran.

    With `joined`, the program is passed as one shell-quoted string, as `ssh` expects.
    """
    command = ("sh", "-c", _RUN_SCRIPT, "sh", *argv)
    return (*prefix, shlex.join(command)) if joined else (*prefix, *command)


def unwrap_stderr(code: int, stderr: str, argv: Sequence[str], vantage: str) -> str:
    """Return the standard error of a wrapped program itself.

    Raises:
        CannotObserve: the program did not run.

    """
    marker = _EXIT_MARKER.search(stderr)
    if marker is None:
        fallback_reason = f"exit code {code}, without output" if code else OUTPUT_LOST
        raise CannotObserve(format_command(argv), vantage, stderr.strip() or fallback_reason)
    program_stderr = stderr[: marker.start()]
    if int(marker[1]) in _NOT_RUN:
        raise CannotObserve(format_command(argv), vantage, program_stderr.strip())
    return program_stderr


def run_read_only(vantage: Vantage, argv: Sequence[str], *, timeout: float = 30.0) -> Completed:
    """Run a program that changes nothing, and run it again if all its output was lost."""
    for _ in range(_READ_ATTEMPTS - 1):
        try:
            return vantage.run(argv, timeout=timeout)
        except CannotObserve as error:
            if error.because != OUTPUT_LOST:
                raise
    return vantage.run(argv, timeout=timeout)
