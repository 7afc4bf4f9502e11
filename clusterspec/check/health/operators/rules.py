"""Rules shared by the status analyzers."""

from clusterspec.core.findings.rule import Rule

SUSPENDED = Rule(
    "Suspended",
    summary="An object was suspended manually and has not been resumed.",
    remediation="Resume the object. If the suspension is intended, set spec.suspend in its manifest.",
    failing="`flux suspend` has set `spec.suspend` of a Kustomization.",
    harmless="Its manifest in Git has `suspend: true`.",
    check="conditions",
)
