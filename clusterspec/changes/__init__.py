"""Detects cluster changes between two runs, and links them to failures and Git commits.

A fingerprint is the record of the desired state of all cluster objects that is saved with a run. An applier is the Flux
Kustomization, HelmRelease or Argo CD Application that applies an object.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from clusterspec._lazy_exports import export_lazily as _export_lazily

if TYPE_CHECKING:
    from clusterspec.changes.checkout import Checkout, Commit
    from clusterspec.changes.commits import Blame, blame_change
    from clusterspec.changes.diff import list_differences
    from clusterspec.changes.files import FILE, Unreadable, load, load_run_fingerprint, save
    from clusterspec.changes.fingerprints import build_from_objects, build_from_snapshot, take_with_snapshot
    from clusterspec.changes.model import Difference, FieldChange, Fingerprint, Revision
    from clusterspec.changes.paths import find_dependencies, list_changes_on_path
    from clusterspec.kube.gitops import commit_of
    from clusterspec.reports.findings import FindingComparison, compare_findings
else:
    __getattr__ = _export_lazily(
        __name__,
        {
            "clusterspec.changes.checkout": ["Checkout", "Commit"],
            "clusterspec.changes.commits": ["Blame", "blame_change"],
            "clusterspec.changes.diff": ["list_differences"],
            "clusterspec.changes.files": ["FILE", "Unreadable", "load", "load_run_fingerprint", "save"],
            "clusterspec.changes.fingerprints": [
                "build_from_objects",
                "build_from_snapshot",
                "take_with_snapshot",
            ],
            "clusterspec.changes.model": ["Difference", "FieldChange", "Fingerprint", "Revision"],
            "clusterspec.changes.paths": ["find_dependencies", "list_changes_on_path"],
            "clusterspec.kube.gitops": ["commit_of"],
            "clusterspec.reports.findings": ["FindingComparison", "compare_findings"],
        },
    )

__all__ = [
    "FILE",
    "Blame",
    "Checkout",
    "Commit",
    "Difference",
    "FieldChange",
    "FindingComparison",
    "Fingerprint",
    "Revision",
    "Unreadable",
    "blame_change",
    "build_from_objects",
    "build_from_snapshot",
    "commit_of",
    "compare_findings",
    "find_dependencies",
    "list_changes_on_path",
    "list_differences",
    "load",
    "load_run_fingerprint",
    "save",
    "take_with_snapshot",
]
