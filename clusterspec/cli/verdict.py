"""Maps a run's results to an exit status."""

from collections.abc import Mapping
from typing import Any

from clusterspec.cli.output import Status


def get_exit_status(results: Mapping[str, Any]) -> Status:
    """Return the status for a ``results.json``. An incomplete run without a failed scenario is unknown."""
    if not results["red"]:
        return Status.OK
    counts = results["counts"]
    unobserved = counts["unknown"] or counts["not-run"] or not results["finished"]
    return Status.UNKNOWN if unobserved and not counts["fail"] else Status.RED
