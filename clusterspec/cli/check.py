"""``clusterspec check``: a verdict on a cluster without an inventory."""

from __future__ import annotations

import argparse
import contextlib
import io
import re
import sys
import tempfile
from dataclasses import replace
from pathlib import Path
from typing import TYPE_CHECKING

from clusterspec.cli import parsing
from clusterspec.cli.answer import Answer, Failure, Status
from clusterspec.suites import INVENTORY

if TYPE_CHECKING:
    from clusterspec.inventory.cluster import Accepted

_LIVE = ("kubeconfig", "context", "run_dir", "network", "secrets", "no_logs")
_MORE = """\
It changes nothing, reads no value of a Secret, and connects only to the API server.
It needs only the rights to get and list, and says what it may not see."""


def add(commands: parsing.Commands) -> None:
    """Declare the command."""
    parser = parsing.command(
        commands,
        "check",
        "say whether the cluster of your kubeconfig is healthy, and what is not; needs no inventory",
        _check,
        *("--kubeconfig", "--context", "--run-dir"),
        more=_MORE,
    )
    add_scope(parser, secrets="names")
    parser.add_argument(
        "--snapshot",
        type=parsing.path,
        metavar="FILE",
        help="judge a file instead: of `clusterspec snapshot`, of `kubectl get -o json` or yaml, or a support bundle",
    )
    parser.add_argument(
        "--accepted",
        type=parsing.path,
        metavar="FILE",
        help=f"a TOML file, such as an inventory, whose [[accepted]] findings do not count ({INVENTORY}, if it exists)",
    )
    parser.add_argument(
        "--network",
        action="store_true",
        help="run all read-only scenarios that apply: they also connect to nodes, name servers and websites, "
        "and expect the conventions of this platform",
    )


def add_scope(parser: argparse.ArgumentParser, secrets: str) -> None:
    """Declare the options that say what is read. secrets: the default, for the help."""
    parser.add_argument(
        "-n", "--namespace", type=_namespace, metavar="NAME", help="only this one (all that the user may see)"
    )
    parser.add_argument(
        "--secrets",
        choices=("none", "names", "keys"),
        help=f"what to ask of Secrets; for keys the server sends the values, which are dropped ({secrets})",
    )
    parser.add_argument("--no-logs", action="store_true", help="read no log of a container")


def _accepted(given: argparse.Namespace) -> tuple[Accepted, ...]:
    from clusterspec.inventory.load import accepted

    if given.accepted is None:
        return accepted(Path(INVENTORY)) if Path(INVENTORY).is_file() else ()
    if found := accepted(given.accepted):
        return found
    raise Failure(f"{given.accepted} has no table [[accepted]]")


def _namespace(text: str) -> str:
    if not re.fullmatch(r"[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?", text):
        raise argparse.ArgumentTypeError(f"{text!r} is not a name of lower-case letters, digits and hyphens")
    return text


def _check(given: argparse.Namespace) -> Answer:
    if given.network and given.namespace:
        raise Failure("--network is about the whole cluster: leave out it or --namespace")
    accepted = _accepted(given)
    if given.snapshot:
        if live := [name for name in _LIVE if getattr(given, name)]:
            raise Failure(f"--snapshot judges a file: leave out --{live[0].replace('_', '-')}")
        from clusterspec.cli import offline

        return offline.answer(given.snapshot, given.namespace or "", accepted)
    from clusterspec.cli import findings, session
    from clusterspec.discovery.draft import Sources
    from clusterspec.discovery.survey import survey
    from clusterspec.inventory import write
    from clusterspec.probes.vantage import LocalVantage
    from clusterspec.provisioning import kubeconfig, vantages

    access = kubeconfig.find(given.kubeconfig, given.context)
    print(f"checking {access.cluster_name}", file=sys.stderr)
    # A pipe was read to its end.
    given.kubeconfig = str(access) if all(each.is_file() for each in access.files) else access.path
    with tempfile.TemporaryDirectory(prefix="clusterspec-check-") as folder:
        sources = Sources(
            access.path, LocalVantage(vantages.SPOKEN["workstation"]), Path(folder) / "check.toml"
        )
        found = survey(sources, given.namespace or "", network=given.network)
        # A run is compared with earlier ones of an inventory of the same name.
        file = sources.path.with_stem("-".join(filter(None, ("check", found.namespace))))
        file.write_text(write(replace(found.inventory, accepted=accepted)), encoding="utf-8")
        everything = given.network and not found.namespace
        selection = ("-m", "readonly", "--without-refresh") if everything else ("-m", "health")
        options = (f"--inventory={file}", f"--as-check={found.namespace}", *session.options_of(given))
        options += (
            f"--read-secrets={given.secrets or 'names'}",
            *(["--without-logs"] if given.no_logs else ()),
        )
        with contextlib.redirect_stdout(io.StringIO()) as said:
            ended = session.run(["-q", "--no-header", "--tb=no", *selection, *options])
    if ended.folder is None or not ended.results.get("scenarios"):
        raise Failure(f"no scenario was run:\n{said.getvalue().strip()}", ended.status or Status.UNKNOWN)
    return findings.answer(ended, ended.folder, found)
