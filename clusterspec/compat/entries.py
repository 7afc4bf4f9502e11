"""Backward compatibility: exit codes of old entry points such as ``python -m provisioning``."""

import argparse

from clusterspec.cli.output import CommandHandler, Status, run_and_print


def formerly(handler: CommandHandler, given: argparse.Namespace) -> int:
    """Run a command, print its result and return the exit code that earlier releases used.

    `given` holds the parsed command-line arguments. Every error except an interruption gives exit code 1.
    """
    command_result = run_and_print(handler, given)
    return (
        1
        if "error" in command_result.data and command_result.status != Status.INTERRUPTED
        else int(command_result.status)
    )
