"""Health findings for the objects of any cluster, and root-cause analysis of failures."""

from __future__ import annotations

from typing import TYPE_CHECKING

from clusterspec._lazy_exports import export_lazily as _export_lazily

if TYPE_CHECKING:
    from clusterspec.findings.finding import Evidence
    from clusterspec.findings.ref import Ref
    from clusterspec.health.analysis import settled
    from clusterspec.health.causes.graph import list_ready_backends
    from clusterspec.health.causes.model import Cause, Change
    from clusterspec.health.causes.walk import (
        explain,
        find_root_causes,
        list_confirmed_findings,
        trace_root_cause,
    )
    from clusterspec.health.scenarios.results import evaluate_scenario
    from clusterspec.health.settings.acceptance import Sorted, apply_acceptances
    from clusterspec.health.snapshot import Log, Snapshot
    from clusterspec.health.snapshots.files import (
        MALFORMED_OBJECT_ERRORS,
        Unreadable,
        from_json,
        load,
        save,
        snapshot_from_objects,
        to_json,
    )
    from clusterspec.health.snapshots.live import capture_snapshot
else:
    __getattr__ = _export_lazily(
        __name__,
        {
            "clusterspec.findings.finding": ["Evidence"],
            "clusterspec.findings.ref": ["Ref"],
            "clusterspec.health.analysis": ["settled"],
            "clusterspec.health.causes.graph": ["list_ready_backends"],
            "clusterspec.health.causes.model": ["Cause", "Change"],
            "clusterspec.health.causes.walk": [
                "explain",
                "find_root_causes",
                "list_confirmed_findings",
                "trace_root_cause",
            ],
            "clusterspec.health.scenarios.results": ["evaluate_scenario"],
            "clusterspec.health.settings.acceptance": ["Sorted", "apply_acceptances"],
            "clusterspec.health.snapshot": ["Log", "Snapshot"],
            "clusterspec.health.snapshots.files": [
                "MALFORMED_OBJECT_ERRORS",
                "Unreadable",
                "from_json",
                "load",
                "save",
                "snapshot_from_objects",
                "to_json",
            ],
            "clusterspec.health.snapshots.live": ["capture_snapshot"],
        },
    )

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
