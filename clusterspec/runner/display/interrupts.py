"""Ends the output of an interrupted run with a plain line instead of pytest's source location."""

from typing import Any

import pytest


def report_interrupt(config: pytest.Config, reason: str) -> None:
    """Put `reason`, such as "Ctrl-C", in pytest's last line. ``--full-trace`` still shows where the run was."""
    reporter: Any = config.pluginmanager.getplugin("terminalreporter")
    if reporter is None or config.getoption("fulltrace"):
        return
    build_line = reporter.build_summary_stats_line

    def build_interrupted_line() -> tuple[list[tuple[str, dict[str, bool]]], str]:
        counts = [part for part in build_line()[0] if part[0] != "no tests ran"]
        return [(f"interrupted by {reason}", {"red": True}), *counts], "red"

    reporter.build_summary_stats_line = build_interrupted_line
    reporter._report_keyboardinterrupt = lambda: None  # noqa: SLF001 - pytest has no hook for this
