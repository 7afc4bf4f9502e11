"""Destroy a cluster of yours and build it again, by your own layers and procedure (docs/rebuild.md).

The first run only plans. It prints what would be deleted, and by which options you agree to it.
"""

from __future__ import annotations

import argparse
import sys
from collections.abc import Sequence
from pathlib import Path

from clusterspec.inventory import InventoryErrors, load
from clusterspec.inventory.problem import Problem
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.provisioning.consent import OPTION, PLAN_OPTION, Consent
from clusterspec.provisioning.events import Console
from clusterspec.provisioning.rebuild import start
from clusterspec.provisioning.rebuild.agreement import Agreement

_TYPED = 8


def main(arguments: Sequence[str] | None = None) -> int:
    """Run the command; return 0, or 1 after an error that the user can correct."""
    parser = argparse.ArgumentParser(prog="python -m provisioning.rebuild", description=__doc__)
    parser.add_argument("--inventory", type=Path, required=True, help="the description of the cluster")
    parser.add_argument(OPTION, dest="name", metavar="NAME", help="the name of the cluster to destroy")
    parser.add_argument(
        PLAN_OPTION, dest="plan", metavar="SHA256", help="the hash that the first run printed"
    )
    parser.add_argument("--resume", action="store_true", help="continue a rebuild that was cut")
    parser.add_argument("--destroy-only", action="store_true", help="stop before the procedure")
    given = parser.parse_args(arguments)
    try:
        inventory = load(given.inventory, destroyed=given.resume)
        consent = Consent(given.name, given.plan, resume=given.resume)
        with start.rebuild(inventory, consent, Console(), _agrees) as run:
            run.go((*run.destruction, *(() if given.destroy_only else run.construction)))
    except (Problem, InventoryErrors, CannotObserve) as problem:
        print(f"error: {problem}", file=sys.stderr)
        return 1
    except KeyboardInterrupt:
        print("interrupted; if something was destroyed, repeat the command with --resume", file=sys.stderr)
        return 130
    if given.destroy_only:
        print(f"{inventory.cluster.name} was destroyed. To build it, replace --destroy-only by --resume.")
        return 0
    print(f"{inventory.cluster.name} was rebuilt. Now update cluster.identity, and judge it:")
    print(f"  pytest -m conformance --inventory={given.inventory}")
    return 0


def _agrees(agreement: Agreement) -> bool:
    """Ask on a terminal."""
    if not (sys.stdin.isatty() and sys.stdout.isatty()):
        return False
    print(agreement)
    typed = input(f"The plan is {agreement.digest}.\nType its first {_TYPED} characters to agree: ")
    return typed.strip() == agreement.digest[:_TYPED]


if __name__ == "__main__":
    sys.exit(main())
