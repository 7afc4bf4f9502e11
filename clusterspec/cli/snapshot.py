"""``clusterspec snapshot``: save a cluster's objects to one file, without secrets."""

from __future__ import annotations

import argparse
from functools import partial
from pathlib import Path

from clusterspec.cli import check, parsing
from clusterspec.cli.output import Answer, Failure

_MORE = """\
`clusterspec check --snapshot FILE` checks the file on any machine. The file contains names, labels, statuses, warning
Events and the last log lines of failing containers. Secrets are reduced to their key names, and other free-form
values to hosts and ports."""


def add(commands: parsing.Commands) -> None:
    """Declare the command."""
    parser = parsing.command(
        commands,
        "snapshot",
        "save the cluster's objects to a file, without secrets",
        _snapshot,
        *("--kubeconfig", "--context"),
        more=_MORE,
    )
    parser.add_argument(
        "file",
        nargs="?",
        type=parsing.path,
        default=Path("snapshot.json"),
        metavar="FILE",
        help="the output file, compressed if it ends in .gz (default: snapshot.json)",
    )
    check.add_scope(parser, secrets="keys")


def _snapshot(given: argparse.Namespace) -> Answer:
    from clusterspec import health
    from clusterspec.discovery.scope import as_far_as_visible
    from clusterspec.probes.cluster.kubeapi import Api
    from clusterspec.probes.vantage import LocalVantage
    from clusterspec.provisioning import kubeconfig, vantages
    from clusterspec.text import clean, counted, listed

    file: Path = given.file
    if str(file) == "-":
        raise Failure("a snapshot cannot be written to standard output: name a file")
    if file.is_dir() or not file.parent.is_dir():
        raise Failure(
            f"{file} cannot be written: {'it is a folder' if file.is_dir() else 'its folder does not exist'}"
        )
    access = kubeconfig.find(given.kubeconfig, given.context)
    api = Api(access.path, LocalVantage(vantages.SPOKEN["workstation"]))
    take = partial(health.take, api, secrets=given.secrets or "keys", logs=not given.no_logs)
    taken, notes = as_far_as_visible(take, api, access.path, given.namespace or "")
    health.save(taken, file)
    counts = {"object": len(taken.objects), "warning": len(taken.warnings), "log": len(taken.logs)}
    lines = [
        *(f"note: {one}" for one in notes),
        *([f"not read: {listed(sorted(taken.unread))}"] if taken.unread else ()),
        f"saved {listed([counted(number, noun) for noun, number in counts.items()])} of {access.cluster_name}: {file}",
    ]
    data = {"file": str(file), "namespace": taken.namespace or None, "unread": taken.unread}
    return Answer(
        "\n".join(map(clean, lines)), data | {f"{noun}s": number for noun, number in counts.items()}
    )
