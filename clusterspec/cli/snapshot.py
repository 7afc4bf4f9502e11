"""``clusterspec snapshot``: the objects of a cluster in one file, without secrets."""

from __future__ import annotations

import argparse
from functools import partial
from pathlib import Path

from clusterspec.cli import check, parsing
from clusterspec.cli.output import Answer, Failure

_MORE = """\
`clusterspec check --snapshot FILE` judges the file, on any machine. It has names, labels, states, warnings and the last
lines of failing containers. Of Secrets it has the names of the keys, and of other free values only hosts and ports."""


def add(commands: parsing.Commands) -> None:
    """Declare the command."""
    parser = parsing.command(
        commands,
        "snapshot",
        "save the objects of the cluster of your kubeconfig, without secrets",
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
        help="compressed if it ends in .gz (snapshot.json)",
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
        raise Failure("a snapshot is not printed: name a file")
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
