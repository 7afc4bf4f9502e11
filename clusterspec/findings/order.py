"""Sets and orders of findings that heed their messages, as the comparison of two findings does not."""

from __future__ import annotations

from collections.abc import Iterable

from clusterspec.findings.finding import Finding


def distinct(findings: Iterable[Finding]) -> list[Finding]:
    """Return them without those that say the same as an earlier one."""
    return list({_words(finding): finding for finding in findings}.values())


def in_order(findings: Iterable[Finding]) -> list[Finding]:
    """Return them by object, reason and message."""
    return sorted(findings, key=_words)


def _words(finding: Finding) -> tuple[str, ...]:
    said = (finding.object, finding.reason, finding.message, finding.remediation, *finding.evidence)
    return (*map(str, said), finding.level, finding.since)
