"""Known causes that repository checks detect. Some are also visible in the cluster."""

from clusterspec.check.diagnosis.known_issue import KnownIssue, define_issues, has_violation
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
