"""Deduplicates and sorts findings by their full text. `Finding` itself compares only object and reason."""

from collections.abc import Iterable

from clusterspec.core.findings.finding import Finding


def deduplicate_findings(findings: Iterable[Finding]) -> list[Finding]:
    """Remove findings whose text duplicates an earlier one."""
    return list({_make_text_key(finding): finding for finding in findings}.values())


def sort_findings(findings: Iterable[Finding]) -> list[Finding]:
    """Sort findings by object, reason and message."""
    return sorted(findings, key=_make_text_key)


def _make_text_key(finding: Finding) -> tuple[str, ...]:
    texts = (finding.object, finding.reason, finding.message, finding.remediation, *finding.evidence)
    return (*map(str, texts), finding.level, finding.since)
