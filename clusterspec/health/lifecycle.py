"""The analyzers of `deletions`, `claims`, `drains` and `conversions`, as one."""

from __future__ import annotations

from collections.abc import Iterator

from clusterspec.findings.finding import Finding
from clusterspec.health.nodes import drains
from clusterspec.health.operators import conversions, deletions
from clusterspec.health.snapshot import Snapshot
from clusterspec.health.storage import claims


def analyze(snapshot: Snapshot) -> Iterator[Finding]:
    """Yield all their findings."""
    for analyzer in (deletions, claims, drains, conversions):
        yield from analyzer.analyze(snapshot)
