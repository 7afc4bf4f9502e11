"""Evidence from the log of a container."""

from __future__ import annotations

from clusterspec.findings.finding import Evidence, Finding
from clusterspec.findings.ref import Ref


class _LogQuote(Evidence):
    __slots__ = ()


def of_log(pod: Ref, container: str, text: str, *, is_termination_message: bool = False) -> Evidence:
    """Quote a log."""
    suffix = ", as its termination message" if is_termination_message else ""
    return _LogQuote(f"log of {pod}, container {container}{suffix}", text)


def log_quotes(finding: Finding) -> list[Evidence]:
    """Return a finding's evidence that comes from logs."""
    return [quote for quote in finding.evidence if isinstance(quote, _LogQuote)]
