"""``clusterspec snapshot``: save a cluster's objects to one file, without secrets."""

import argparse
from functools import partial
from pathlib import Path

from clusterspec.cli import parsing
from clusterspec.cli.commands import check
from clusterspec.cli.output import CommandResult, Failure
lazy from clusterspec.check import health
lazy from clusterspec.cli.discovery.scope import read_permitted_scope
lazy from clusterspec.core.text import join_with_and, pluralize, sanitize_text
lazy from clusterspec.probes.cluster.kubeapi import Api
lazy from clusterspec.probes.vantage import LocalVantage
lazy from clusterspec.target import kubeconfig, vantages

_HELP_DETAILS = """\
`clusterspec check --snapshot FILE` checks the file on any machine. The file contains names, labels, statuses, warning
Events and the last log lines of failing containers. Secrets are reduced to their key names, and other free-form
values to hosts and ports."""


def add(commands: parsing.Commands) -> None:
    """Declare the command."""
    parser = parsing.add_command(
        commands,
        "snapshot",
        "save the cluster's objects to a file, without secrets",
        _run_snapshot,
        *("--kubeconfig", "--context"),
        more=_HELP_DETAILS,
    )
    parser.add_argument(
        "file",
        nargs="?",
        type=parsing.parse_path,
        default=Path("snapshot.json"),
        metavar="FILE",
        help="the output file, compressed if it ends in .gz (default: snapshot.json)",
    )
    check.add_scope(parser, secrets="keys")


def _run_snapshot(args: argparse.Namespace) -> CommandResult:
    file: Path = args.file
    if str(file) == "-":
        raise Failure("a snapshot cannot be written to standard output: name a file")
    if file.is_dir() or not file.parent.is_dir():
        raise Failure(
            f"{file} cannot be written: {'it is a folder' if file.is_dir() else 'its folder does not exist'}"
        )
    access = kubeconfig.find(args.kubeconfig, args.context)
    api = Api(access.path, LocalVantage(vantages.DISPLAY_NAMES["workstation"]))
    take_snapshot = partial(
        health.capture_snapshot, api, secrets=args.secrets or "keys", logs=not args.no_logs
    )
    snapshot, notes = read_permitted_scope(take_snapshot, api, access.path, args.namespace or "")
    health.save(snapshot, file)
    counts = {"object": len(snapshot.objects), "warning": len(snapshot.warnings), "log": len(snapshot.logs)}
    lines = [
        *(f"note: {note}" for note in notes),
        *([f"not read: {join_with_and(sorted(snapshot.unread))}"] if snapshot.unread else ()),
        (
            f"saved {join_with_and([pluralize(number, noun) for noun, number in counts.items()])} of "
            f"{access.cluster_name}: {file}"
        ),
    ]
    data = {"file": str(file), "namespace": snapshot.namespace or None, "unread": snapshot.unread}
    return CommandResult(
        "\n".join(map(sanitize_text, lines)), data | {f"{noun}s": number for noun, number in counts.items()}
    )
