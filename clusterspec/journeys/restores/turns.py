"""Spreads the restore tests over several nightly runs.

Each nightly run executes all restore tests that failed last time, plus a fixed number of the tests that have
waited longest. The skipped tests are stored in a file, so that all parallel test workers use the same
selection.
"""

from collections.abc import Collection, Iterable
from pathlib import Path

from clusterspec.check.health.backups import restores
from clusterspec.check.health.backups.restores import Drilled
from clusterspec.core import text
from clusterspec.core.state import locks
from clusterspec.core.state.formats import Format, Unreadable
from clusterspec.reports.record.model import Verdict

FORMAT = Format("restore test rotation file")
_FAILING_VERDICTS = (Verdict.FAIL.value, Verdict.UNKNOWN.value)


def select_tests(drills: Collection[str], known: Iterable[Drilled], number: int) -> list[str]:
    """Return the scenario IDs of the failing restore tests and of the `number` tests that have waited longest.

    `drills` lists all restore tests, and `known` holds the latest result of each test that has run before.
    Failing tests always run; otherwise the next run would pass without a fix. An unsupported test counts as
    having run, so it does not block the rotation.
    """
    last_results = {test_result.scenario: test_result for test_result in known}
    failing_ids = sorted(
        name for name in drills if name in last_results and last_results[name].verdict in _FAILING_VERDICTS
    )
    oldest_first = sorted(
        set(drills) - set(failing_ids),
        key=lambda name: (last_results[name].tried if name in last_results else "", name),
    )
    return [*failing_ids, *oldest_first[:number]]


def _get_state_path(out: Path, inventory: str) -> Path:
    return out / "nights" / f"{text.make_slug(inventory)}.drills.json"


def read_skipped_tests(out: Path, inventory: str, night: str) -> list[str] | None:
    """Return the restore tests that a nightly run skips, or None if they have not been chosen yet.

    The arguments are the same as for `choose_skipped_tests`.
    """
    try:
        document = FORMAT.read(_get_state_path(out, inventory), dict)
    except Unreadable:  # the file only matters for one nightly run
        return None
    # In the file, "night" is the ID of the nightly run, and "resting" lists the skipped tests.
    return document.get("resting") if document.get("night") == night else None


def choose_skipped_tests(
    out: Path, inventory: str, night: str, drills: Collection[str], number: int
) -> list[str]:
    """Choose the restore tests that `select_tests` leaves out. The first worker decides for all workers.

    `out` is the directory of saved runs, `inventory` the inventory's file name, and `night` the ID of the nightly run.
    Raises OSError if the selection cannot be stored.
    """
    file = _get_state_path(out, inventory)
    with locks.lock_exclusively(file.with_suffix(".lock")):
        skipped_ids = read_skipped_tests(out, inventory, night)
        if skipped_ids is None:
            skipped_ids = sorted(
                set(drills) - set(select_tests(drills, restores.load_results(out, inventory), number))
            )
            FORMAT.write(file, {"night": night, "resting": skipped_ids})
    return skipped_ids
