"""Runs and supervises a long command of the user's rebuild procedure, such as `terraform apply`.

The command is interrupted at most once, is never killed, and keeps running if this process dies. Killing Terraform
during an apply leaves objects that are missing from its state.
"""

import contextlib
import os
import signal
import subprocess
import threading
import time
from collections.abc import Callable, Generator, Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path
from types import FrameType

from clusterspec.target.inventory.problem import UserError

_POLL_SECONDS = 0.05
_PROC = Path("/proc")
PRIVATE_FILE_MODE = 0o600


@dataclass(frozen=True, slots=True)
class TimeLimits:
    """The time limits of a command, in seconds.

    Attributes:
        deadline: The total run time after which the command is interrupted.
        silence: The time without output or other activity after which the command is interrupted.
        grace: The time that an interrupted command gets to save its state and exit; at least 15 minutes.

    """

    deadline: float
    silence: float
    grace: float = 900.0


@dataclass(frozen=True, slots=True)
class CommandExit:
    """The exit code and run time of a command.

    `stopped` is the reason why the command was interrupted, or "" if it exited on its own.
    """

    code: int
    seconds: float
    stopped: str = ""


class StillRunning(UserError):
    """A command was interrupted and has not ended; it may still change things."""

    def __init__(self, command: subprocess.Popen[bytes], why: str, grace: float) -> None:
        super().__init__(
            f"a command was interrupted ({why}) and still runs after {grace:g} s",
            f"do not kill it; wait until the process group {command.pid} has ended",
        )
        self.command = command


def run(
    argv: Sequence[str],
    folder: Path,
    environment: Mapping[str, str],
    log: Path,
    limits: TimeLimits,
    *,
    started: Callable[[int], None] = lambda _: None,
    tick: Callable[[], int] = lambda: 0,
    files: Sequence[int] = (),
) -> CommandExit:
    """Run a command and wait for it to exit.

    Ctrl-C and SIGTERM interrupt the command once. Further signals have no effect until it has exited.

    `environment` is the complete environment, and `files` are file descriptors to inherit. `log` receives stdout and
    stderr, and only its owner can read it. `started` is called with the command's process group ID. `tick` is called
    about 20 times a second; a changed return value counts as activity, as new output does.

    Raises:
        UserError: The command cannot start.
        StillRunning: The command did not exit within the grace period after it was interrupted.

    """
    with _capture_interrupts() as interrupted, open_private(log) as output:
        try:
            command = subprocess.Popen(
                argv,
                cwd=folder,
                env=dict(environment),
                stdin=subprocess.DEVNULL,
                stdout=output,
                stderr=subprocess.STDOUT,
                start_new_session=True,  # so that Ctrl-C reaches only this process, which passes it on once
                pass_fds=files,
            )
        except OSError as error:
            raise UserError(f"{argv[0]} cannot start: {error.strerror}", "correct [rebuild]") from error
        started(command.pid)
        started_at = last_activity_at = time.monotonic()
        activity, stop_reason, stopped_at = (0, 0), "", 0.0
        while (code := _wait(command)) is None:
            now, previous_activity = time.monotonic(), activity
            activity = (os.fstat(output).st_size, tick())
            if activity != previous_activity:
                last_activity_at = now
            if stop_reason:
                if now - stopped_at > limits.grace:
                    raise StillRunning(command, stop_reason, limits.grace)
                continue
            stop_reason = _find_stop_reason(interrupted, now - started_at, now - last_activity_at, limits)
            if stop_reason:
                stopped_at = now
                with contextlib.suppress(ProcessLookupError):
                    os.killpg(command.pid, signal.SIGINT)
        tick()
        return CommandExit(code, time.monotonic() - started_at, stop_reason)


def _wait(command: subprocess.Popen[bytes]) -> int | None:
    try:
        return command.wait(_POLL_SECONDS)
    except subprocess.TimeoutExpired:
        return None


def _find_stop_reason(interrupted: list[int], elapsed: float, silent: float, limits: TimeLimits) -> str:
    if interrupted:
        return signal.Signals(interrupted[0]).name
    if elapsed > limits.deadline:
        return f"it took more than {limits.deadline:g} s"
    if silent > limits.silence:
        return f"it printed nothing for {limits.silence:g} s"
    return ""


@contextlib.contextmanager
def _capture_interrupts() -> Generator[list[int]]:
    """Collect SIGINT and SIGTERM in a list instead of acting on them.

    A child process that is started inside the block has the default actions for both signals.
    """
    received: list[int] = []

    def record_signal(number: int, _frame: FrameType | None) -> None:
        received.append(number)

    if threading.current_thread() is not threading.main_thread():
        yield received
        return
    previous_handlers = {
        number: signal.signal(number, record_signal) for number in (signal.SIGINT, signal.SIGTERM)
    }
    try:
        yield received
    finally:
        for number, handler in previous_handlers.items():
            signal.signal(number, handler)


@contextlib.contextmanager
def open_private(path: Path) -> Generator[int]:
    """A descriptor that appends to a file, which only its owner can read."""
    descriptor = os.open(
        path, os.O_WRONLY | os.O_CREAT | os.O_APPEND | os.O_CLOEXEC | os.O_NOFOLLOW, PRIVATE_FILE_MODE
    )
    try:
        os.fchmod(descriptor, PRIVATE_FILE_MODE)
        yield descriptor
    finally:
        os.close(descriptor)


def read_boot_id() -> str:
    """Return the machine's boot ID; "" if it is unavailable."""
    try:
        return (_PROC / "sys/kernel/random/boot_id").read_text().strip()
    except OSError:
        return ""


def is_group_running(group: int) -> bool:
    """Whether a process group has a running process. Zombies do not count (proc(5), `stat`)."""
    if not _PROC.joinpath("self").exists():
        # macOS rejects signals to a group that contains only zombies.
        try:
            os.killpg(group, 0)
        except ProcessLookupError, PermissionError:
            return False
        return True
    for path in _PROC.glob("[0-9]*/stat"):
        with contextlib.suppress(OSError):
            state, _, process_group = path.read_text(errors="replace").rpartition(")")[2].split()[:3]
            if int(process_group) == group and state != "Z":
                return True
    return False
