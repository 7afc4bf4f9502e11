"""Health findings for the objects of any cluster, and root-cause analysis of failures."""

lazy from clusterspec.check.health.analysis import settled
lazy from clusterspec.check.health.causes.graph import list_ready_backends
lazy from clusterspec.check.health.causes.model import Cause, Change
lazy from clusterspec.check.health.causes.walk import (
    explain,
    find_root_causes,
    list_confirmed_findings,
    trace_root_cause,
)
lazy from clusterspec.check.health.scenarios.results import evaluate_scenario
lazy from clusterspec.check.health.settings.acceptance import Sorted, apply_acceptances
lazy from clusterspec.check.health.snapshot import Log, Snapshot
lazy from clusterspec.check.health.snapshots.files import (
    MALFORMED_OBJECT_ERRORS,
    Unreadable,
    from_json,
    load,
    save,
    snapshot_from_objects,
    to_json,
)
lazy from clusterspec.check.health.snapshots.live import capture_snapshot
lazy from clusterspec.core.findings.finding import Evidence
lazy from clusterspec.core.findings.ref import Ref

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
    "apply_acceptances",
    "capture_snapshot",
    "evaluate_scenario",
    "explain",
    "find_root_causes",
    "from_json",
    "list_confirmed_findings",
    "list_ready_backends",
    "load",
    "save",
    "settled",
    "snapshot_from_objects",
    "to_json",
    "trace_root_cause",
]
