"""Known causes that repository checks detect. Some are also visible in the cluster.

Each `KnownIssue` is tested against the evidence of a failed scenario: the values that its steps observed, and the
snapshots (`Observations`) collected after the failure. `matches` detects the issue, and `finds` returns the affected
objects. `about` lists further scenarios that the issue can explain. `object` is the name to report, by default the
first argument of `define_issues`; `*` in it stands for each result of `finds`. `has_violation` matches if a check of
the GitOps repository failed. `Shared` is an observed object that several Kustomizations contain.
"""

from __future__ import annotations

from clusterspec.diagnosis.known_issue import (
    KnownIssue,
    define_issues,
    has_violation,
)
from clusterspec.probes.gitops.ownership import Shared

KNOWN_ISSUES = define_issues(
    "*",
    KnownIssue(
        slug="duplicate-owner-war",
        symptom="A HelmRelease is upgraded every few minutes without a change.",
        cause="More than one Kustomization contains this object.",
        remediation=(
            "Set `prune: false` on one of the Kustomizations, remove the object from it, and enable pruning "
            "again once that change is applied."
        ),
        matches=has_violation,
        finds=lambda evidence: [shared_object.key for shared_object in evidence.facts(Shared)],
        about=("decision-one-owner", "upgrades-need-commits"),
        reproduce="clusterspec lab run --profile conformance --fault owners_fighting",
    ),
)
