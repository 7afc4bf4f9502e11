"""Records the start and the errors of a command that saves a run. See `reports.record.attempts`."""

import argparse
import contextlib
import shlex
from collections.abc import Generator
from pathlib import Path

from clusterspec.core import paths
from clusterspec.core.redaction.redactor import Redactor
from clusterspec.reports.record.attempts import Attempt, recording_failure
from clusterspec.reports.record.model import CHECK
from clusterspec.target.secret import notify_of_secrets


@contextlib.contextmanager
def record_attempt(args: argparse.Namespace, target: str, *, begin: bool = True) -> Generator[Attempt]:
    """Record an error of the block as the newest result of ``target``.

    The attempt is also stored in ``args``, so that the command can name its cluster. Set ``begin`` to false if the
    block soon starts pytest, which records its own start.
    """
    out: Path = args.run_dir or paths.default_runs_dir(Path.cwd())
    redactor = Redactor()
    args.attempt = attempt = Attempt(out.absolute(), target, format_command_line(args), redactor)
    with notify_of_secrets(redactor.know), recording_failure(attempt):
        if begin:
            attempt.begin()
        yield attempt


def name_check_target(args: argparse.Namespace) -> str:
    """Return the target under which ``check`` and ``verify`` save their runs with these options."""
    return "-".join(filter(None, (CHECK, "network" if args.network else "", args.namespace)))


def format_command_line(args: argparse.Namespace) -> str:
    """Format the command line, omitting the arguments of a command after --, which may contain a password."""
    typed, wrapped_command = getattr(args, "typed", ()), getattr(args, "passed", ())
    own_arguments = typed[: len(typed) - len(wrapped_command)]
    return shlex.join(["clusterspec", *own_arguments, *(Path(word).name for word in wrapped_command[:1])])
