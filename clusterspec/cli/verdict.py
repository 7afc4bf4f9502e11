"""The exit status for a judged run."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from clusterspec.cli.output import Status


def status_of(results: Mapping[str, Any]) -> Status:
    """The status for a ``results.json``: a red run is *unknown* if no observation contradicts a scenario."""
    if not results["red"]:
        return Status.OK
    counts = results["counts"]
    unobserved = counts["unknown"] or counts["not-run"] or not results["finished"]
    return Status.UNKNOWN if unobserved and not counts["fail"] else Status.RED
