"""Shows progress from any process of a run, bypassing pytest's output capturing.

The xdist controller displays the messages (``terminal.py``). Workers pass them through the run's shared folder.
"""

import contextlib
import os
from collections.abc import Callable
from dataclasses import asdict, dataclass, replace
from typing import Any

import pytest

from clusterspec.core.text import truncate_end
from clusterspec.runner.evidence.assertion_values import format_observation
from clusterspec.runner.evidence.redactor import get_redactor
from clusterspec.runner.scheduling.shared import SharedRunState

TOPIC = "progress"
SILENT_VERBOSITY = -2
"""The verbosity without any progress: -q still has it, -qq does not."""
_STDERR = 2
_MAX_LINE_LENGTH = 200
_MAX_FIELD_LENGTH = 60


@dataclass(frozen=True, slots=True)
class Message:
    """A progress line. With ``is_detail``, it is printed only under ``-v``.

    For a wait, ``what`` names the waiting scenario, ``awaited`` the condition, and ``elapsed`` the seconds so far.
    """

    line: str
    is_detail: bool = False
    what: str = ""
    awaited: str = ""
    elapsed: float = 0.0


SINK = pytest.StashKey[Callable[[Message], None]]()


def print_progress(config: pytest.Config, line: str) -> None:
    """Print a line now, even during a test."""
    _send(config, Message(line))


def log_detail(config: pytest.Config, line: str) -> None:
    """Add a line to the details of the run, which ``-v`` prints."""
    _send(config, Message(line, is_detail=True))


def report_wait(
    config: pytest.Config, what: str, expected: str, observed: object, elapsed: float, within: float
) -> None:
    """Report the progress of polling for a condition.

    `what` names the waiting scenario, provisioning task or injected fault. `expected` describes the condition, and
    `observed` is the latest value. `elapsed` and the timeout `within` are in seconds.
    """
    # Redact before truncating, because a partial secret may not be recognised.
    redact = get_redactor(config).text
    expected, observed_text = redact(expected), " ".join(redact(format_observation(observed)).split())
    awaited = f"{truncate_end(expected, _MAX_FIELD_LENGTH)} (at most {within:.0f} s){_format_observed(observed_text)}"
    line = _format_wait_line(redact(what), expected, observed_text, elapsed, within)
    _send(config, Message(line, is_detail=True, what=what, awaited=awaited, elapsed=elapsed))


def format_wait(what: str, expected: str, observed: object, elapsed: float, within: float) -> str:
    """Format the progress of a wait as one line. The arguments are the same as for `report_wait`."""
    return _format_wait_line(what, expected, " ".join(format_observation(observed).split()), elapsed, within)


def send_to_the_controller(config: pytest.Config, shared_state: SharedRunState) -> None:
    """Make this worker write its progress messages to the shared folder, where the controller reads them."""

    def write_message(message: Message) -> None:
        redact = get_redactor(config).text
        with contextlib.suppress(OSError):  # progress is optional
            shared_state.add_record(
                TOPIC, asdict(replace(message, line=redact(message.line), what=redact(message.what)))
            )

    config.stash[SINK] = write_message


def _send(config: pytest.Config, message: Message) -> None:
    verbosity = getattr(config.option, "verbose", 0)
    if SINK in config.stash:
        config.stash[SINK](message)
    elif verbosity > (0 if message.is_detail else SILENT_VERBOSITY):
        _print(config, message.line)


def _print(config: pytest.Config, line: str) -> None:
    """Print a line directly. Used when the run has no progress display, as with ordinary tests."""
    manager: Any = config.pluginmanager.getplugin("capturemanager")
    with manager.global_and_fixture_disabled() if manager else contextlib.nullcontext():
        reporter: Any = config.pluginmanager.getplugin("terminalreporter")
        if hasattr(config, "workerinput"):
            # pytest-xdist discards a worker's standard output, but not its standard error.
            with contextlib.suppress(OSError):
                line = get_redactor(config).text(line)
                os.write(_STDERR, f"\n{line}\n".encode("utf-8", "backslashreplace"))
        elif reporter is not None:
            # Even if the pipe is closed, as with `| head`, the run must revert its faults and clean up.
            with contextlib.suppress(BrokenPipeError):
                reporter.ensure_newline()
                if reporter._tw.width_of_current_line:  # noqa: SLF001 - xdist's dots do not end their line
                    reporter.line("")
                reporter.write_line(line)
                reporter.flush()


def _format_wait_line(what: str, expected: str, observed_text: str, elapsed: float, within: float) -> str:
    what, expected = truncate_end(what, _MAX_FIELD_LENGTH), truncate_end(expected, _MAX_FIELD_LENGTH)
    line = f"  … {elapsed:4.0f} s of {within:.0f} s, {what}: {expected}{_format_observed(observed_text)}"
    return truncate_end(line, _MAX_LINE_LENGTH)


def _format_observed(observed_text: str) -> str:
    """Omit an empty observation. It usually means "no problems", but "now: nothing" reads like a failure."""
    if observed_text in {format_observation(""), format_observation(None)}:
        return ""
    return f"; now: {truncate_end(observed_text, _MAX_LINE_LENGTH)}"
