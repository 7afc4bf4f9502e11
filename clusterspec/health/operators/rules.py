"""The rules of this subject that several modules apply."""

from __future__ import annotations

from clusterspec.findings.rule import Rule

SUSPENDED = Rule(
    "Suspended",
    summary="Somebody has suspended an object by hand, and has not resumed it.",
    remediation="Resume it; if it is meant, set spec.suspend in its manifest.",
    failing="`flux suspend` has set `spec.suspend` of a Kustomization.",
    harmless="Its manifest in Git has `suspend: true`.",
    check="conditions",
)
