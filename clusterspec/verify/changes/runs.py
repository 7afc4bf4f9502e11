"""Saves a run's fingerprint and annotates its failures with recent changes."""

from collections.abc import Sequence
from contextlib import suppress
from dataclasses import replace
from pathlib import Path

from clusterspec.core.redaction.redactor import Redactor, SecretFound
from clusterspec.reports.record import store
from clusterspec.reports.record.model import Run
from clusterspec.verify.changes import files
from clusterspec.verify.changes.model import Fingerprint
lazy from clusterspec.verify.changes import suspects
lazy from clusterspec.verify.changes.history import PastRuns
lazy from clusterspec.verify.changes.suspects import PathStartFinder


def save_fingerprint(fingerprint: Fingerprint, folder: Path, redactor: Redactor) -> None:
    """Save the fingerprint in the run directory. On failure, later runs compare with an earlier one."""
    with suppress(OSError, SecretFound):
        files.save(fingerprint, folder / store.FINGERPRINT_FILE, redactor)


def annotate_with_changes(
    run: Run,
    fingerprint: Fingerprint,
    out: Path,
    checkouts: Sequence[Path] = (Path(),),
    starts_of: PathStartFinder = lambda _: (),
) -> Run:
    """Annotate each failed scenario with the changes to its dependencies since the earlier runs saved in `out`.

    `checkouts` may contain the applied commits. `starts_of` returns the objects that a scenario depends on, in addition
    to those named in its diagnosis; `clusterspec check` has none.
    """
    if not any(scenario.verdict.red for scenario in run.scenarios):
        return run
    return replace(
        run,
        scenarios=suspects.annotate_failures(
            run.scenarios, PastRuns(out, run, fingerprint), starts_of, checkouts
        ),
    )
