"""Draft an inventory from a running cluster, check that a run has what it needs, and print the least roles for it.

    python -m inventory discover --kubeconfig FILE --output inventories/mine.toml
    python -m inventory check inventories/mine.toml
    python -m inventory rights inventories/mine.toml

They change nothing. Exit status of `discover`: 0 the draft is complete, 1 keys are missing, 2 the cluster cannot be
read.
Of `check`: 0 everything works, 1 something is missing, 2 the inventory is invalid.
"""

from __future__ import annotations

import argparse
import os
import sys
import time
from pathlib import Path

from clusterspec import rbac as rights
from clusterspec.discovery.draft import Draft, Sources, draft
from clusterspec.inventory import InventoryErrors, VantageSpec, load
from clusterspec.inventory.problem import Problem
from clusterspec.inventory.write import flattened
from clusterspec.preflight import checks, table
from clusterspec.preflight.specification import Collecting
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.vantage import LocalVantage
from clusterspec.provisioning import vantages
from clusterspec.provisioning.provider import Options, provider_for
from clusterspec.runner.options import find_own_tools

_ENVIRONMENT = "KUBECONFIG"


def main(arguments: list[str] | None = None) -> int:
    """Run one command; return its exit status."""
    parser = argparse.ArgumentParser(
        prog="python -m inventory", description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    commands = parser.add_subparsers(required=True, metavar="COMMAND")
    _add_discover(commands.add_parser("discover", help="draft an inventory from a running cluster"))
    check = commands.add_parser("check", help="check that a run has what it needs")
    check.add_argument("inventory", type=Path, metavar="FILE")
    check.set_defaults(command=_check)
    least = commands.add_parser("rights", help="print a service account with the least roles for a profile")
    least.add_argument("inventory", type=Path, metavar="FILE")
    least.add_argument("--profile", choices=rights.PROFILES, default=rights.PROFILES[0])
    least.set_defaults(command=_rights)
    given = parser.parse_args(arguments)
    try:
        status: int = given.command(given)
    except (InventoryErrors, Problem, CannotObserve) as problem:
        print(f"error: {problem}", file=sys.stderr)
        return 2
    return status


def _add_discover(parser: argparse.ArgumentParser) -> None:
    parser.set_defaults(command=_discover)
    parser.add_argument(
        "--kubeconfig",
        type=Path,
        default=os.environ.get(_ENVIRONMENT),
        metavar="FILE",
        help=f"default: ${_ENVIRONMENT}",
    )
    parser.add_argument("--repository", type=Path, metavar="DIR", help="the checkout of its manifests")
    parser.add_argument("--talosconfig", type=Path, metavar="FILE", help="for what only Talos nodes know")
    parser.add_argument("--ssh", default="", metavar="USER@HOST", help="the VPS in front of the cluster")
    parser.add_argument("--output", type=Path, metavar="FILE", help="a new file; default: print the draft")


def _discover(given: argparse.Namespace) -> int:
    if given.kubeconfig is None or not given.kubeconfig.is_file():
        raise Problem(
            f"the kubeconfig {given.kubeconfig or ''} does not exist", "name it by --kubeconfig=FILE"
        )
    if given.repository and not given.repository.is_dir():
        raise Problem(f"{given.repository} is not a folder", "name the checkout by --repository=DIR")
    if given.output and given.output.exists():
        raise Problem(f"{given.output} exists, and may have your changes", "name a new file by --output=FILE")
    user, _, host = given.ssh.rpartition("@")
    vps = vantages.opened("vps", VantageSpec(kind="ssh", host=host, user=user or None)) if host else None
    sources = Sources(
        kubeconfig=given.kubeconfig,
        workstation=LocalVantage(vantages.SPOKEN["workstation"]),
        path=given.output or Path("inventory.toml"),
        repository=given.repository,
        talosconfig=given.talosconfig,
        ssh=given.ssh,
        vps=vps,
    )
    made = draft(sources)
    if given.output:
        given.output.write_text(made.text, encoding="utf-8")
    else:
        print(made.text, end="")
    _report(made, given.output)
    return 1 if made.missing else 0


def _report(made: Draft, output: Path | None) -> None:
    """Print what remains to do, beside the draft."""
    lines = [f"{made.found} keys found, of which {made.guessed} are guesses: look for “check this”"]
    lines += [f"did not answer: {note}" for note in made.notes]
    lines += [f"missing: {each}" for each in made.missing]
    if output and not made.missing:
        lines.append(f"next: python -m inventory check {output}")
    print("\n".join(lines), file=sys.stderr)


def _check(given: argparse.Namespace) -> int:
    inventory = load(given.inventory)
    if inventory.cluster.provider == "lab":
        provider_for(inventory, Options()).check()
        print("the lab can be built here; a run builds all that it needs")
        return 0
    find_own_tools()
    began = time.monotonic()
    collecting = Collecting(inventory, given.inventory)
    tried = checks.run(inventory)
    specification = collecting.result()
    results = table.needed(tried, specification)
    works = (one.check.name for one in results if not one.wrong)
    print(table.shown(table.rows(results, specification), works))
    missing = sum(bool(one.wrong) for one in results)
    supported = len(specification.scenarios) - len(specification.unsupported)
    print(
        f"\n{missing} missing; the inventory supports {supported} of {len(specification.scenarios)} scenarios; "
        f"{time.monotonic() - began:.1f} s"
    )
    return 1 if missing else 0


def _rights(given: argparse.Namespace) -> int:
    needed = rights.of_profile(rights.committed(), given.profile)
    print(rights.manifest(needed, rights.secrets(flattened(load(given.inventory)))), end="")
    return 0


if __name__ == "__main__":
    sys.exit(main())
