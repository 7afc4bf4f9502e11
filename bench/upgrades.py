"""``python -m bench.upgrades``: run ``--upgrade-from`` on harmful and harmless pull requests. Needs root."""

import argparse
import sys
from itertools import groupby
from pathlib import Path

from tests.products.throwaway.upgrades import cases, pull_requests

_OPTIONS = {
    "features": "--upgrade-from=main",
    "no-features": "--upgrade-from=main",
    "from-nothing": "--changed-since=main",
}


def main() -> None:
    """Print a line for each case and mode. The cases of one kind and controller share a pull request."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("folder", type=Path, help="a new folder for the repositories and the logs")
    parser.add_argument("cases", nargs="*", default=["0", "1"], help="names, or 0 and 1 for the halves")
    parser.add_argument("--modes", nargs="+", choices=_OPTIONS, default=_OPTIONS)
    arguments = parser.parse_args()
    halves = {str(index): cases.list_half(index) for index in (0, 1)}
    chosen = [case for name in arguments.cases for case in halves.get(name) or [cases.CASES[name]]]
    with pull_requests.start_workstation() as engine:
        for (_, report), members in groupby(chosen, lambda case: (case.controller, bool(case.report))):
            group = [*members]
            for mode in (mode for mode in arguments.modes if report or mode != "no-features"):
                checkout = arguments.folder.absolute() / f"{group[0].name}-{mode}"
                suite = pull_requests.create_pull_request(
                    engine, checkout, group, features=mode != "no-features"
                )
                outcome = pull_requests.run_pytest(
                    suite, _OPTIONS[mode], witnessed=group * (mode == "features")
                )
                heading = f"{suite.log_file}: exit status {outcome.exit_status} after {outcome.seconds:.0f} s"
                sys.stdout.write("\n  ".join((heading, *map(outcome.describe, group))) + "\n")
                sys.stdout.flush()


if __name__ == "__main__":
    main()
