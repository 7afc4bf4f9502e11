"""Detects cluster changes between two runs, and links them to failures and Git commits.

A fingerprint is the record of the desired state of all cluster objects that is saved with a run. `take` builds one
from a live cluster, `of_objects` and `of_snapshot` build one from objects that were already read, and `of_run` loads
one from a saved run. `differences` compares two fingerprints, `path` lists an object's transitive dependencies,
`changed_on_path` returns the changes to those dependencies, and `blame` finds the commit behind a change.
"""

from __future__ import annotations

from clusterspec.changes.checkout import Checkout, Commit
from clusterspec.changes.commits import Blame, blame
from clusterspec.changes.diff import differences
from clusterspec.changes.files import FILE, Unreadable, load, of_run, save
from clusterspec.changes.fingerprints import of_objects, of_snapshot, take
from clusterspec.changes.model import Difference, Field, Fingerprint, Revision
from clusterspec.changes.paths import changed_on_path, path
from clusterspec.kube.gitops import commit_of
from clusterspec.reports.findings import FindingComparison, compare_findings

__all__ = [
    "FILE",
    "Blame",
    "Checkout",
    "Commit",
    "Difference",
    "Field",
    "FindingComparison",
    "Fingerprint",
    "Revision",
    "Unreadable",
    "blame",
    "changed_on_path",
    "commit_of",
    "compare_findings",
    "differences",
    "load",
    "of_objects",
    "of_run",
    "of_snapshot",
    "path",
    "save",
    "take",
]
