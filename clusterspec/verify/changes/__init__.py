"""Detects cluster changes between two runs, and links them to failures and Git commits.

A fingerprint is the record of the desired state of all cluster objects that is saved with a run. An applier is the Flux
Kustomization, HelmRelease or Argo CD Application that applies an object.
"""

lazy from clusterspec.core.kube.gitops import commit_of
lazy from clusterspec.reports.evaluation.findings import FindingComparison, compare_findings
lazy from clusterspec.verify.changes.checkout import Checkout, Commit
lazy from clusterspec.verify.changes.commits import Blame, blame_change
lazy from clusterspec.verify.changes.diff import list_differences
lazy from clusterspec.verify.changes.files import FILE, Unreadable, load, load_run_fingerprint, save
lazy from clusterspec.verify.changes.fingerprints import (
    build_from_objects,
    build_from_snapshot,
    take_with_snapshot,
)
lazy from clusterspec.verify.changes.model import Difference, FieldChange, Fingerprint, Revision
lazy from clusterspec.verify.changes.paths import find_dependencies, list_changes_on_path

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
