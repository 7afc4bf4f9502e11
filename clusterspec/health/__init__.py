"""Health findings for the objects of any cluster, and root-cause analysis of failures."""

from __future__ import annotations

from clusterspec.findings.finding import Evidence
from clusterspec.findings.ref import Ref
from clusterspec.health.analysis import settled
from clusterspec.health.causes.graph import backends
from clusterspec.health.causes.model import Cause, Change
from clusterspec.health.causes.walk import explain, findings, roots, trace
from clusterspec.health.scenarios.results import evaluate_scenario
from clusterspec.health.settings.acceptance import Sorted, accept
from clusterspec.health.snapshot import Log, Snapshot
from clusterspec.health.snapshots.files import (
    MALFORMED_OBJECT_ERRORS,
    Unreadable,
    from_json,
    load,
    of_objects,
    save,
    to_json,
)
from clusterspec.health.snapshots.live import take

__all__ = [
    "MALFORMED_OBJECT_ERRORS",
    "Cause",
    "Change",
    "Evidence",
    "Log",
    "Ref",
    "Snapshot",
    "Sorted",
    "Unreadable",
    "accept",
    "backends",
    "evaluate_scenario",
    "explain",
    "findings",
    "from_json",
    "load",
    "of_objects",
    "roots",
    "save",
    "settled",
    "take",
    "to_json",
    "trace",
]
