"""Backward compatibility: the text output of ``clusterspec check --network`` in earlier releases."""

from collections.abc import Iterator, Sequence

from clusterspec.cli.output import Status
from clusterspec.findings.finding import Finding
from clusterspec.reports import console
from clusterspec.reports.causes import finding_to_cause
from clusterspec.reports.digest import DigestEntry
from clusterspec.reports.model import Cause

# The word that was printed for each exit status.
WORDS = {Status.OK: "green", Status.RED: "red", Status.INTERRUPTED: "interrupted"}


def of_causes(causes: Sequence[Cause | Finding], shown: set[tuple[str, str]]) -> Iterator[str]:
    """Yield the console lines for each problem whose (object, reason) pair is not in `shown`, and add the pair."""
    for cause in causes:
        if (cause.object, cause.reason) not in shown:
            shown.add((cause.object, cause.reason))
            yield from console.format_problem(
                DigestEntry(cause if isinstance(cause, Cause) else finding_to_cause(cause), ())
            )
