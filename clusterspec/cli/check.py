"""``clusterspec check``: a verdict on a cluster without an inventory."""

from __future__ import annotations

import argparse
import contextlib
import io
import re
import sys
import tempfile
from pathlib import Path

from clusterspec.cli import parsing
from clusterspec.cli.answer import Answer, Failure, Status

_MORE = """\
It changes nothing, reads no Secret, and connects only to the API server. It needs only the rights to get and list."""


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
    parser.add_argument(
        "--namespace", type=_namespace, metavar="NAME", help="only this one (all that the user may see)"
    )
    parser.add_argument(
        "--network",
        action="store_true",
        help="run all read-only scenarios that apply: they also connect to nodes, name servers and websites, "
        "and expect the conventions of this platform",
    )


def _namespace(text: str) -> str:
    if not re.fullmatch(r"[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?", text):
        raise argparse.ArgumentTypeError(f"{text!r} is not a name of lower-case letters, digits and hyphens")
    return text


def _check(given: argparse.Namespace) -> Answer:
    if given.network and given.namespace:
        raise Failure("--network is about the whole cluster: leave out it or --namespace")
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
        file.write_text(write(found.inventory), encoding="utf-8")
        everything = given.network and not found.namespace
        selection = ("-m", "readonly", "--without-refresh") if everything else ("-m", "health")
        options = (f"--inventory={file}", f"--as-check={found.namespace}", *session.options_of(given))
        with contextlib.redirect_stdout(io.StringIO()) as said:
            ended = session.run(["-q", "--no-header", "--tb=no", *selection, *options])
    if ended.folder is None or not ended.results.get("scenarios"):
        raise Failure(f"no scenario was run:\n{said.getvalue().strip()}", ended.status or Status.UNKNOWN)
    return findings.answer(ended, ended.folder, found)
