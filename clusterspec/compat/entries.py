"""Exit codes of the former ``python -m`` entry points."""

from __future__ import annotations

import argparse

from clusterspec.cli.output import Handler, Status, run_and_print


def formerly(handler: Handler, given: argparse.Namespace) -> int:
    """Run a command and print its result. Every error gives exit code 1."""
    command_result = run_and_print(handler, given)
    return (
        1
        if "error" in command_result.data and command_result.status != Status.INTERRUPTED
        else int(command_result.status)
    )
