"""``python -m bench [PART]``: prints the medians of several measurements.

builds (the default) builds and removes labs, and measures the API outage after a power cut; transfers needs PowerDNS;
decisions and deadlocks need --repository; logins, observability and websites need the --inventory of a running lab.
first-login builds a lab unless it gets one. fleet and history simulate many runs from a recorded one. check starts an
API server of its own; snapshot and watch need none.
"""

import argparse
import json
import os
import platform
import statistics
import sys
from collections.abc import Callable, Iterator, Mapping
from pathlib import Path

from bench import (
    builds,
    check,
    deadlocks,
    decisions,
    fleet,
    history,
    journey,
    logins,
    observability,
    snapshot,
    transfers,
    watch,
    websites,
)
from clusterspec.lab.artifacts import tools
from clusterspec.target.inventory import InventoryErrors
from clusterspec.target.inventory.problem import UserError

PARTS: Mapping[str, Callable[[argparse.Namespace], Iterator[Mapping[str, float]]]] = {
    "builds": builds.measure,
    "check": check.measure,
    "snapshot": snapshot.measure,
    "deadlocks": deadlocks.measure,
    "decisions": decisions.measure,
    "fleet": fleet.measure,
    "first-login": logins.first,
    "history": history.measure,
    "journey": journey.measure,
    "logins": logins.measure,
    "observability": observability.measure,
    "transfers": transfers.measure,
    "watch": watch.measure,
    "websites": websites.measure,
}


def main() -> int:
    """Run one benchmark. Return 1 if it cannot run."""
    parser = argparse.ArgumentParser(prog="python -m bench", description=__doc__)
    parser.add_argument("part", nargs="?", choices=PARTS, default="builds")
    parser.add_argument("--runs", type=int, default=3, help="number of measurements (3)")
    parser.add_argument("--inventory", type=Path, help="inventory of a running lab")
    parser.add_argument("--repository", type=Path, help="a checkout for decisions; the clones for deadlocks")
    parser.add_argument(
        "--baseline-python", type=Path, help="a Python with pytest-bdd and pytest-playwright, for journey"
    )
    parser.add_argument(
        "--recorded", type=Path, help="recorded run for fleet and history (default: the newest)"
    )
    parser.add_argument("--clusters", type=int, default=1000, help="clusters to simulate (default: 1000)")
    parser.add_argument("--nights", type=int, default=90, help="nightly runs to simulate (default: 90)")
    parser.add_argument("--json", type=Path, help="also write the figures to this file")
    parser.add_argument(
        "--skip",
        action="append",
        choices=builds.OPTIONAL,
        default=[],
        help="leave out a part of builds (repeatable)",
    )
    args = parser.parse_args()
    # kubectl of this environment is found as if the environment were activated.
    os.environ["PATH"] = f"{os.environ.get('PATH', '')}{os.pathsep}{Path(sys.executable).parent}"
    tools.use()
    try:
        runs = list(PARTS[args.part](args))
    except (UserError, InventoryErrors, OSError) as problem:
        print(f"error: {problem}", file=sys.stderr)
        return 1
    medians = {name: statistics.median(run[name] for run in runs) for name in runs[0]}
    print(f"{args.part}: median and maximum of {len(runs)} runs")
    for name, median in medians.items():
        print(f"  {name:<64} {median:9.2f} {max(run[name] for run in runs):9.2f}")
    if args.json:
        machine = {"system": platform.platform(), "processors": os.cpu_count()}
        document = {"schema": 1, "machine": machine, "medians": medians, "runs": runs}
        args.json.parent.mkdir(parents=True, exist_ok=True)
        args.json.write_text(json.dumps(document, indent=1) + "\n")
    return 0


if __name__ == "__main__":
    sys.exit(main())
