"""Run the faults, variants and build tests that the changes of this checkout can affect, and print why."""

import argparse
import os
import subprocess
import sys
import textwrap
from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass

from tests.proof.batches import VARIABLE
from tests.proof.builds import affects_builds
from tests.proof.diff import Change, NoDiff, changes
from tests.proof.placing import MATRIX, Placing, Selected
from tests.unit.faults.test_catalogue import ROOT

_WIDTH = 120


@dataclass(frozen=True, slots=True)
class Selection:
    """by_file: what each changed file selects. every_test: the test files beside the matrix."""

    by_file: Mapping[str, list[Selected]]
    every_test: list[str]
    build_files: tuple[str, ...] = ()
    """The changed files that select `make proof-builds`."""

    @property
    def runs_builds(self) -> bool:
        return self.is_all or bool(self.build_files)

    @property
    def is_all(self) -> bool:
        return bool(self._names("all"))

    @property
    def faults(self) -> list[str]:
        return self._names("fault")

    @property
    def tests(self) -> list[str]:
        return self.every_test if self.is_all else self._names("test")

    def _names(self, kind: str) -> list[str]:
        return sorted({each.name for found in self.by_file.values() for each in found if each.kind == kind})

    def lines(self) -> Iterator[str]:
        """Yield each file with its reasons and what they select, then the sum."""
        for path, found in self.by_file.items():
            yield path if found or path in self.build_files else f"{path}: nothing"
            if path in self.build_files:
                yield "  the build tests use it: make proof-builds"
            by_reason = defaultdict[str, list[str]](list)
            for each in found:
                by_reason[each.why].append(each.name or "ALL")
            for why, names in by_reason.items():
                text = f"{why}: {' '.join(names)}"
                yield textwrap.fill(text, _WIDTH, initial_indent="  ", subsequent_indent="      ")
        if self.is_all:
            yield "selected: every fault and every variant, since a change cannot be placed"
        elif self.faults or self.tests:
            yield f"selected: faults: {len(self.faults)}; other tests: {' '.join(self.tests) or 'none'}"
        elif not self.runs_builds:
            yield "selected: nothing"
        if self.runs_builds:
            yield "selected: make proof-builds"

    def commands(self) -> Iterator[tuple[list[str], dict[str, str]]]:
        """Yield pytest's arguments and environment: for the default lab, and then for the variants."""
        own = [MATRIX] * (self.is_all or bool(self.faults))
        own += [path for path in self.tests if path.startswith("tests/proof/")]
        if own:
            faults = "all" if self.is_all else ",".join(self.faults)
            yield ["-v", "-p", "tests.proof.resuming", *own], {VARIABLE: faults}
        if variants := [path for path in self.tests if path not in own]:
            yield ["-v", *variants], {}


def select(found: Iterable[Change], placing: Placing) -> Selection:
    """Place each change."""
    found = list(found)
    build_files = tuple(change.path for change in found if affects_builds(change))
    return Selection({change.path: placing(change) for change in found}, placing.tests, build_files)


def main() -> int:
    """Return 0 if all has passed, 1 if not, and 2 if nothing could be selected."""
    parser = argparse.ArgumentParser(prog="python -m tests.proof.changed", description=__doc__)
    parser.add_argument("--base", default="main", help="the branch to compare with (default: main)")
    parser.add_argument("--dry-run", action="store_true", help="only print")
    chosen = parser.parse_args()
    try:
        selection = select(changes(ROOT, chosen.base), Placing())
    except (NoDiff, SyntaxError) as error:
        parser.exit(2, f"nothing can be selected: {error}\n")
    print(*selection.lines(), sep="\n", flush=True)  # noqa: T201 - a command
    commands = [] if chosen.dry_run else list(selection.commands())
    if commands and subprocess.call(["make", "--no-print-directory", "artifacts"], cwd=ROOT):
        return 1
    failed = [
        subprocess.call([sys.executable, "-m", "pytest", *words], cwd=ROOT, env=os.environ | environment)
        for words, environment in commands
    ]
    if selection.runs_builds and not chosen.dry_run:
        failed.append(subprocess.call(["make", "--no-print-directory", "proof-builds"], cwd=ROOT))
    return int(any(failed))


if __name__ == "__main__":
    sys.exit(main())
