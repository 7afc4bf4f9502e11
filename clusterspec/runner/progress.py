"""Prints lines on the user's terminal from any process, despite pytest's capturing and pytest-xdist."""

from __future__ import annotations

import contextlib
import os
from typing import Any

import pytest

from clusterspec.probes.describe import describe
from clusterspec.runner.redactor import redactor

_STDERR = 2
_LONGEST = 200
_SHORT = 60
_HARDLY_ANYTHING = -1  # -q still prints progress; -qq does not


def say(config: pytest.Config, line: str) -> None:
    """Print a line now, even during a test."""
    manager: Any = config.pluginmanager.getplugin("capturemanager")
    with manager.global_and_fixture_disabled() if manager else contextlib.nullcontext():
        reporter: Any = config.pluginmanager.getplugin("terminalreporter")
        if getattr(config.option, "verbose", 0) < _HARDLY_ANYTHING:
            return
        if hasattr(config, "workerinput"):
            # pytest-xdist discards a worker's standard output, but not its standard error.
            with contextlib.suppress(OSError):
                line = redactor(config).text(line)
                os.write(_STDERR, f"\n{line}\n".encode("utf-8", "backslashreplace"))
        elif reporter is not None:
            # Without a reader, as behind `| head`, a run must still mend its faults and clean up.
            with contextlib.suppress(BrokenPipeError):
                reporter.ensure_newline()
                if reporter._tw.width_of_current_line:  # noqa: SLF001 - xdist's dots do not end their line
                    reporter.line("")
                reporter.write_line(line)
                reporter.flush()


def waiting(what: str, expected: str, observed: object, elapsed: float, within: float) -> str:
    """The state of a wait in one line. Times in seconds."""
    now = " ".join(describe(observed, _LONGEST).split())
    line = f"  … {elapsed:4.0f} s of {within:.0f} s, {_short(what)}: {_short(expected)}; now: {now}"
    return line if len(line) <= _LONGEST else f"{line[: _LONGEST - 2]} …"


def _short(text: str) -> str:
    return text if len(text) <= _SHORT else f"{text[: _SHORT - 2]} …"
