"""Exit statuses, error handling, and text or JSON output for all commands."""

import argparse
import contextlib
import json
import os
import sys
from collections.abc import Callable, Generator, Mapping
from dataclasses import dataclass, field
from enum import IntEnum

from clusterspec.core import extras
lazy from clusterspec.probes.cluster.labs import OutsideTheLab
lazy from clusterspec.probes.outcomes import CannotObserve
lazy from clusterspec.reports.exports.size_limit import limit_size
lazy from clusterspec.target.inventory.problem import Refusal, UserError


class Status(IntEnum):
    """The exit status of every command."""

    OK = 0
    RED = 1
    UNKNOWN = 2
    REFUSED = 3
    USAGE = 4
    INTERRUPTED = 130

    @classmethod
    def from_colour(cls, colour: str) -> Status:
        """Return the status for a verdict."""
        return {"green": cls.OK, "red": cls.RED}.get(colour, cls.UNKNOWN)

    @property
    def colour(self) -> str:
        """The verdict for this status: "green", "red" or "unknown"."""
        return {Status.OK: "green", Status.RED: "red"}.get(self, "unknown")


EXIT_STATUS_DESCRIPTIONS = {
    Status.OK: "green, or done",
    Status.RED: "red: a check failed",
    Status.UNKNOWN: "unknown: the cluster could not be observed, or evidence is missing",
    Status.REFUSED: "refused: confirmation is missing, the cluster is the wrong one, or another run is in progress",
    Status.USAGE: "the command line or a file is wrong",
    Status.INTERRUPTED: "interrupted",
}


@dataclass(frozen=True, slots=True)
class CommandResult:
    """A command's result. ``text`` is printed by default; ``--output json`` prints ``data`` and the status."""

    text: str = ""
    data: Mapping[str, object] = field(default_factory=dict[str, object])
    status: int = Status.OK
    compact: bool = False
    """Whether to print the JSON on one line, and limit its size."""


class Failure(Exception):
    """A command cannot go on; the message names the cause and what to do."""

    def __init__(self, message: str, status: Status = Status.USAGE) -> None:
        super().__init__(message)
        self.status = status


CommandHandler = Callable[[argparse.Namespace], "CommandResult | int"]


def format_exit_statuses() -> str:
    """Format the exit statuses for ``--help``."""
    return "\n".join(
        ["exit status:", *(f"  {status:<4d} {text}" for status, text in EXIT_STATUS_DESCRIPTIONS.items())]
    )


def run_handler(handler: CommandHandler, args: argparse.Namespace) -> int:
    """Run a command, print its result or error, and return the exit status."""
    return int(run_and_print(handler, args).status)


def run_and_print(handler: CommandHandler, args: argparse.Namespace) -> CommandResult:
    """Run a command, print its result or error, and return the result."""
    as_json = getattr(args, "output", "") == "json" or getattr(args, "short", False)
    command_result = CommandResult(status=Status.INTERRUPTED)  # used if the pipe breaks early
    try:
        with _output_to_stderr() if as_json else contextlib.nullcontext():
            command_result = _call_handler(handler, args)
        if as_json:
            print(format_json(command_result))
        elif command_result.text:
            print(command_result.text.removesuffix("\n"))
        sys.stdout.flush()
    except BrokenPipeError:
        # The reader of our pipe, such as `head`, exited. The interpreter must not fail when it flushes the rest.
        os.dup2(os.open(os.devnull, os.O_WRONLY), sys.stdout.fileno())
    return command_result


def format_json(answer: CommandResult) -> str:
    """Format a result as one JSON object."""
    data = {**answer.data, "exit_status": int(answer.status)}
    if answer.compact:
        return json.dumps(limit_size(data), separators=(",", ":"), default=str)
    return json.dumps(data, indent=1, default=str)


def _call_handler(handler: CommandHandler, args: argparse.Namespace) -> CommandResult:
    try:
        handler_result = handler(args)
    except BrokenPipeError:
        raise
    except KeyboardInterrupt:
        return _report_error("interrupted", getattr(args, "interrupted", ""), Status.INTERRUPTED)
    except ImportError as error:
        if not (missing := extras.explain_import_error(error)):
            raise
        return _report_error("error", missing, Status.USAGE)
    except Exception as error:
        if (status := _get_error_status(error)) is None:
            raise
        return _report_error("error", _format_error(error), status)
    return (
        handler_result if isinstance(handler_result, CommandResult) else CommandResult(status=handler_result)
    )


def _report_error(label: str, message: str, status: Status) -> CommandResult:
    print(f"{label}: {message}" if message else label, file=sys.stderr)
    return CommandResult(data={"error": message or label}, status=status)


def _format_error(error: Exception) -> str:
    if isinstance(error, OSError) and error.filename:
        return f"{error.filename}: {error.strerror}"
    return str(error)


def _get_error_status(error: Exception) -> Status | None:
    """Return the exit status for a user-facing error, or None for a bug, which should show its traceback."""
    if isinstance(error, Failure):
        return error.status
    if isinstance(error, Refusal | OutsideTheLab):
        return Status.REFUSED
    if isinstance(error, CannotObserve) or (
        isinstance(error, UserError) and isinstance(error.__cause__, CannotObserve)
    ):
        return Status.UNKNOWN
    # A wait timed out, or a step of the cluster bootstrap did not become ready (such errors carry a log).
    if isinstance(error, AssertionError) or (isinstance(error, UserError) and hasattr(error, "log")):
        return Status.RED
    return Status.USAGE if isinstance(error, UserError | OSError) else None


@contextlib.contextmanager
def _output_to_stderr() -> Generator[None]:
    """Redirect stdout to stderr, including in child processes, so that stdout contains only the final JSON."""
    sys.stdout.flush()
    saved_stdout = os.dup(1)
    os.dup2(2, 1)
    try:
        # A caller may have replaced sys.stdout by something without a descriptor.
        with contextlib.redirect_stdout(sys.stdout if sys.stdout is sys.__stdout__ else sys.stderr):
            yield
    finally:
        sys.stdout.flush()
        os.dup2(saved_stdout, 1)
        os.close(saved_stdout)
