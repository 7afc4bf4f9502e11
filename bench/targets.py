"""Times make targets in this checkout and in another one, in turn, and prints the ratios.

    git worktree add ../earlier COMMIT
    python -m bench.targets ../earlier run test

`run` and `test` are timed with a warm cache, `cold` is `make run` with an empty one. Run it as root on an idle machine.
`quickstart` compares `make quickstart` with the other checkout's `make run`. `first-quickstart` and `first-test` run
the same target in fresh clones of both, with empty caches, and include the set-up.
"""

import argparse
import os
import re
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator, Mapping, Sequence
from datetime import datetime
from pathlib import Path

from clusterspec.core import paths
from clusterspec.reports.record import store
from clusterspec.runner.display.terminal import PROGRESS_LOG_NAME

PARTS = {"run": ("artifacts", "run"), "cold": ("setup", "run"), "test": ("setup-test", "test")}
"""The target that prepares a part, and the one that is timed."""
COMPARISONS = {
    "quickstart": ("quickstart", "run"),
    "first-quickstart": ("quickstart", "quickstart"),
    "first-test": ("test", "test"),
}
"""Further parts: the target of this checkout, and the target of the other one."""
PAGE = "run, until the page has smoke"
_FIRST_REPORT_LOG_LINE = re.compile(r"the page has the bootstrap and smoke decided, at (\S+)")


def measure(checkout: Path, part: str) -> dict[str, float]:
    """Return the seconds of one part. Raises CalledProcessError: a failed run has no time worth comparing."""
    setup_target, timed_target = PARTS[part]
    with tempfile.TemporaryDirectory() as empty:
        environment = os.environ | ({"CLUSTERSPEC_CACHE": empty} if part == "cold" else {})
        _make(checkout, setup_target, environment)
        start_time = time.time()
        _make(checkout, timed_target, environment)
        end_time = time.time()
    if part != "run":
        return {part: end_time - start_time}
    # Without a live report, the first page appears when the run ends.
    return {part: end_time - start_time, PAGE: (read_first_report_time(checkout) or end_time) - start_time}


def measure_pair(other: Path, part: str) -> tuple[dict[str, float], dict[str, float]]:
    """Return the seconds of one part in this checkout and in the other one."""
    if part in PARTS:
        return measure(paths.ROOT, part), measure(other, part)
    time_target = _time_first_run if part.startswith("first-") else _time_second_run
    own_target, other_target = COMPARISONS[part]
    return {part: time_target(paths.ROOT, own_target)}, {part: time_target(other, other_target)}


def _time_first_run(checkout: Path, target: str) -> float:
    with tempfile.TemporaryDirectory() as clone, tempfile.TemporaryDirectory() as cache:
        subprocess.run(["git", "clone", "--quiet", str(checkout), clone], check=True)
        return _make(Path(clone), target, os.environ | {"CLUSTERSPEC_CACHE": cache, "XDG_CACHE_HOME": cache})


def _time_second_run(checkout: Path, target: str) -> float:
    _make(checkout, target, os.environ)
    return _make(checkout, target, os.environ)


def _make(checkout: Path, target: str, environment: Mapping[str, str]) -> float:
    """Run a make target, and return its duration in seconds."""
    start = time.monotonic()
    subprocess.run(["make", target], cwd=checkout, env=environment, stdout=sys.stderr, check=True)
    return time.monotonic() - start


def read_first_report_time(checkout: Path) -> float | None:
    """Return the Unix time at which the newest run's report first showed bootstrap and smoke results."""
    details = store.list_run_folders(paths.default_runs_dir(checkout))[0] / PROGRESS_LOG_NAME
    match = _FIRST_REPORT_LOG_LINE.search(details.read_text(encoding="utf-8"))
    return datetime.fromisoformat(match[1]).timestamp() if match else None


def table(pairs: Sequence[tuple[Mapping[str, float], Mapping[str, float]]]) -> Iterator[str]:
    """Yield a line for each figure: the medians of this checkout, of the other one, and of their ratios."""
    yield f"{'':<32}{'this, s':>10}{'other, s':>10}{'ratio':>8}"
    for name in dict.fromkeys(name for own, _ in pairs for name in own):
        both = [(own[name], other[name]) for own, other in pairs if name in own]
        own, other = map(statistics.median, zip(*both, strict=True))
        ratio = statistics.median(own_seconds / other_seconds for own_seconds, other_seconds in both)
        yield f"{name:<32}{own:10.0f}{other:10.0f}{ratio:8.2f}"


def main(arguments: Sequence[str] | None = None) -> int:
    """Print the table; 1 if a target has failed."""
    parser = argparse.ArgumentParser(prog="python -m bench.targets", description=__doc__)
    parser.add_argument("other", type=Path, help="the checkout to compare with")
    parser.add_argument("parts", nargs="+", choices=[*PARTS, *COMPARISONS])
    parser.add_argument("--runs", type=int, default=1, help="pairs of measurements (1)")
    args = parser.parse_args(arguments)
    if not (args.other / "Makefile").is_file():
        parser.error(f"{args.other} is no checkout")
    try:
        pairs = [measure_pair(args.other, part) for part in args.parts for _ in range(args.runs)]
    except subprocess.CalledProcessError as error:
        sys.stderr.write(f"error: {' '.join(error.cmd)} has failed\n")
        return 1
    sys.stdout.write("".join(f"{line}\n" for line in table(pairs)))
    return 0


if __name__ == "__main__":
    sys.exit(main())
