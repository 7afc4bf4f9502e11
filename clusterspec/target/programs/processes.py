"""Run a build tool with a log file and a progress callback. The tool is killed when this process exits."""

import os
import signal
import subprocess
from collections.abc import Callable, Mapping, Sequence
from pathlib import Path

from clusterspec.target.inventory.problem import UserError

_LOG_TAIL_LINES = 15  # lines of the log shown in an error
_TICK = 1.0  # seconds


def run(
    argv: Sequence[str],
    *,
    log: Path,
    cwd: Path | None = None,
    environment: Mapping[str, str] | None = None,
    tick: Callable[[], None] = lambda: None,
    called: str = "",
) -> None:
    """Run ``argv`` with its output appended to ``log``; ``tick`` is called about every second.

    The command is killed if this process ends, even by SIGKILL (parent-death signal), or if ``tick`` raises.
    Raises UserError with the end of the log if it does not exit with 0; ``called`` names the command in that error.
    """
    with log.open("ab") as output:
        command = subprocess.Popen(
            ["setpriv", "--pdeathsig", "KILL", *argv],
            stdin=subprocess.DEVNULL,
            stdout=output,
            stderr=subprocess.STDOUT,
            cwd=cwd,
            env=None if environment is None else dict(environment),
            start_new_session=True,
        )
        try:
            while (code := _wait(command)) is None:
                tick()
        except BaseException:
            os.killpg(command.pid, signal.SIGKILL)
            command.wait()
            raise
    if code != 0:
        # enter.sh is a wrapper that runs a program in another root file system. Skip it and its first argument, so
        # that the error names the real program.
        words = argv[2:] if Path(argv[0]).name == "enter.sh" else argv
        raise UserError(
            f"{called or ' '.join(words[:2])} exited with status {code}:\n{tail(log)}", f"read {log}"
        )


def _wait(command: subprocess.Popen[bytes]) -> int | None:
    try:
        return command.wait(_TICK)
    except subprocess.TimeoutExpired:
        return None


def output(argv: Sequence[str], environment: Mapping[str, str] | None = None, *, seconds: float = 30) -> str:
    """Return the combined stdout and stderr of a short command, stripped. Raises UserError on failure or timeout."""
    try:
        process = subprocess.run(
            argv,
            check=True,
            timeout=seconds,
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            env=None if environment is None else dict(environment),
        )
    except subprocess.CalledProcessError as error:
        raise UserError(
            f"{' '.join(argv)} exited with status {error.returncode}: {error.output.strip()}", ""
        ) from error
    except (OSError, subprocess.TimeoutExpired) as error:
        raise UserError(f"{' '.join(argv)} failed: {error}", "") from error
    return process.stdout.strip()


def tail(log: Path, lines: int = _LOG_TAIL_LINES) -> str:
    """The last lines of a log, indented."""
    return "\n".join("    " + line for line in log.read_text(errors="replace").splitlines()[-lines:])
