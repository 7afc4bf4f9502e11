"""Legacy entry point for three commands, listed here with their replacements.

    python -m inventory discover     clusterspec init
    python -m inventory check        clusterspec run --preflight
    python -m inventory rights       clusterspec report rights

Exit status: 0 complete, 1 something is missing, 2 the cluster or the inventory cannot be read.
"""

import argparse
import sys
from pathlib import Path

from clusterspec.cli import init, parsing, preflight, report
from clusterspec.cli.output import CommandResult, Failure, Status, run_handler
from clusterspec.state import atomic


def main(arguments: list[str] | None = None) -> int:
    """Run one command; return its exit status."""
    parser = argparse.ArgumentParser(
        prog="python -m inventory", description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    commands = parser.add_subparsers(required=True, metavar="COMMAND")
    discover = commands.add_parser("discover", help="draft an inventory from a running cluster")
    discover.set_defaults(command=_discover)
    parsing.add_shared_option(discover, "--kubeconfig")
    parsing.add_shared_option(discover, "--context")
    init.add_sources(discover)
    discover.add_argument(
        "--output",
        dest="file",
        type=parsing.parse_path,
        metavar="FILE",
        help="write the draft inventory to this new file (default: print it)",
    )
    check = commands.add_parser("check", help="check the prerequisites of a run")
    check.set_defaults(command=preflight.run_preflight)
    rights = commands.add_parser(
        "rights", help="print a ServiceAccount with the minimal RBAC roles for a profile"
    )
    rights.add_argument("--profile", choices=report.RBAC_PROFILES, default=report.RBAC_PROFILES[0])
    rights.set_defaults(command=report.generate_rbac, run=None, from_run=False, save=False)
    for subparser in (check, rights):
        subparser.add_argument("inventory", type=parsing.parse_path, metavar="FILE")
    args = parser.parse_args(arguments)
    status = run_handler(args.command, args)
    return 2 if status in {Status.REFUSED, Status.USAGE} else status


def _discover(args: argparse.Namespace) -> CommandResult:
    if args.file and args.file.exists():
        raise Failure(
            f"{args.file} exists, and may have your changes\n  to do: choose a new file with --output=FILE"
        )
    draft = init.draft_inventory(args, args.file or Path("inventory.toml"))
    if args.file:
        atomic.create(args.file, draft.text.encode())
    next_steps = (
        [f"next: clusterspec run --preflight --inventory={args.file}"]
        if args.file and not draft.missing
        else []
    )
    print("\n".join([*init.list_draft_notes(draft), *next_steps]), file=sys.stderr)
    return CommandResult("" if args.file else draft.text, status=1 if draft.missing else 0)


if __name__ == "__main__":
    sys.exit(main())
