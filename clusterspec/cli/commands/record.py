"""``clusterspec record``: write a journey from what a user does in the browser, or list a page's controls."""

import argparse

from clusterspec.cli import parsing
from clusterspec.cli.commands import run
from clusterspec.cli.output import CommandResult
lazy from clusterspec.cli.workflows.recording import record_journey

_HELP_DETAILS = """\
Without a display, the command prints the page's controls as steps.

examples:
  clusterspec record https://notes.example.org --name "A member writes a note"
  clusterspec record https://notes.example.org --list --step 'she clicks "New note"'"""


def add(commands: parsing.Commands) -> None:
    """Declare the command."""
    parser = parsing.add_command(
        commands,
        "record",
        "sign in to an application, and write what you do in the browser as a scenario",
        _record,
        *("--inventory", "--kubeconfig", "--context"),
        more=_HELP_DETAILS,
    )
    parser.add_argument("url", metavar="URL", help="the page at which the journey begins")
    run.add_suite(parser)
    parser.add_argument(
        "--name", metavar="TITLE", help="the title of the scenario, which also gives its id and its file name"
    )
    users = parser.add_mutually_exclusive_group()
    users.add_argument("--user", metavar="NAME", help="who signs in (default: the only one in [users])")
    users.add_argument("--visitor", action="store_true", help="do not sign in")
    parser.add_argument(
        "--step",
        action="append",
        default=[],
        metavar="STEP",
        help="run this library step first (repeatable); a sign-in step replaces the default one",
    )
    parser.add_argument(
        "--replay",
        action=argparse.BooleanOptionalAction,
        help="repeat the recorded actions once to check the scenario (default: ask on a terminal, otherwise no)",
    )
    parser.add_argument(
        "--list", action="store_true", help="print the controls as steps, even with a display"
    )


def _record(args: argparse.Namespace) -> CommandResult:
    return record_journey(args)
