"""Prints the branch coverage of each package, from the data that `make coverage` has recorded."""

import sys
from collections import Counter
from pathlib import Path

from coverage import Coverage


def pytest_sessionfinish():
    """Save the data before a worker reports its end, because xdist kills a worker that is slow to exit."""
    if coverage := Coverage.current():
        coverage.save()


def main():
    coverage = Coverage()
    coverage.combine(strict=True)
    taken, total = Counter(), Counter()
    # Jinja compiles each template under the template's own file name.
    for file in (name for name in coverage.get_data().measured_files() if name.endswith(".py")):
        folders = Path(file).relative_to(Path.cwd()).parent.parts
        package = "/".join(folders[: 2 if folders[0] == "clusterspec" else 1])
        for exits, taken_exits in coverage.branch_stats(file).values():
            total[package] += exits
            taken[package] += taken_exits
    rows = [(package, taken[package], total[package]) for package in sorted(total)]
    sys.stdout.write("Branch coverage of the unit tests\n")
    for name, covered, branches in (*rows, ("total", taken.total(), total.total())):
        sys.stdout.write(f"{name:<28}{covered:>7,} of {branches:>6,}  {100 * covered // branches:>3} %\n")


if __name__ == "__main__":
    main()
