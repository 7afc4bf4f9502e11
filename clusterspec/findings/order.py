"""Deduplicates and sorts findings by their full text. `Finding` itself compares only object and reason."""

from __future__ import annotations

from collections.abc import Iterable

from clusterspec.findings.finding import Finding


def distinct(findings: Iterable[Finding]) -> list[Finding]:
    """Remove findings whose text duplicates an earlier one."""
    return list({_words(finding): finding for finding in findings}.values())


def in_order(findings: Iterable[Finding]) -> list[Finding]:
    """Sort findings by object, reason and message."""
    return sorted(findings, key=_words)


def _words(finding: Finding) -> tuple[str, ...]:
    said = (finding.object, finding.reason, finding.message, finding.remediation, *finding.evidence)
    return (*map(str, said), finding.level, finding.since)
