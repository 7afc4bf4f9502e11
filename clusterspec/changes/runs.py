"""Keeps the fingerprint of a run, and adds to its failures what has changed."""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import suppress
from dataclasses import replace
from pathlib import Path

from clusterspec.changes import files, suspects
from clusterspec.changes.history import PastRuns
from clusterspec.changes.model import Fingerprint
from clusterspec.redaction.redactor import Redactor, SecretFound
from clusterspec.reports import store
from clusterspec.reports.model import Run


def keep(fingerprint: Fingerprint, folder: Path, redactor: Redactor) -> None:
    """Save it in the folder of a run. If that fails, later runs compare with an earlier one."""
    with suppress(OSError, SecretFound):
        files.save(fingerprint, folder / store.FINGERPRINT_FILE, redactor)


def with_changes(
    run: Run,
    fingerprint: Fingerprint,
    out: Path,
    checkouts: Sequence[Path] = (Path(),),
    starts_of: suspects.Starts = lambda _: (),
) -> Run:
    """Return the run with what has changed on the path of each failure since the earlier runs in ``out``.

    checkouts: folders that may have the commits that are applied. starts_of: the path of a scenario beyond that of its
    causes; the scenarios of a check have no other.
    """
    if not any(scenario.verdict.red for scenario in run.scenarios):
        return run
    return replace(
        run,
        scenarios=suspects.explained(run.scenarios, PastRuns(out, run, fingerprint), starts_of, checkouts),
    )
