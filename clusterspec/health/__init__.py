"""Findings about the objects of any cluster, and the walk from what failed to its cause."""

from __future__ import annotations

from clusterspec.health.acceptance import Sorted, accept
from clusterspec.health.collecting import take
from clusterspec.health.model import Cause, Change, Evidence, Finding, Ref
from clusterspec.health.snapshot import Log, Snapshot

__all__ = ["Cause", "Change", "Evidence", "Finding", "Log", "Ref", "Snapshot", "Sorted", "accept", "take"]
