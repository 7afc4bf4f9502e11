"""The former text output of ``check --network``."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from clusterspec.cli.output import Status
from clusterspec.findings.finding import Finding
from clusterspec.reports import console
from clusterspec.reports.causes import cause_of
from clusterspec.reports.digest import Entry
from clusterspec.reports.model import Cause

WORDS = {Status.OK: "green", Status.RED: "red", Status.INTERRUPTED: "interrupted"}


def of_causes(causes: Sequence[Cause | Finding], shown: set[tuple[str, str]]) -> Iterator[str]:
    """Yield output lines for each cause whose object and reason are not in `shown`, and add them to it."""
    for cause in causes:
        if (cause.object, cause.reason) not in shown:
            shown.add((cause.object, cause.reason))
            yield from console.format_problem(
                Entry(cause if isinstance(cause, Cause) else cause_of(cause), ())
            )
