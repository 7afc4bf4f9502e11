"""Quotes container logs as evidence in findings, and recognizes such quotes later."""

from clusterspec.core.findings.finding import Evidence, Finding
from clusterspec.core.findings.ref import Ref


class _LogQuote(Evidence):
    """A marker type that distinguishes log quotes from other evidence."""

    __slots__ = ()


def quote_log(pod: Ref, container: str, text: str, *, is_termination_message: bool = False) -> Evidence:
    """Return log text as evidence, labelled with its pod and container."""
    suffix = ", as its termination message" if is_termination_message else ""
    return _LogQuote(f"log of {pod}, container {container}{suffix}", text)


def list_log_evidence(finding: Finding) -> list[Evidence]:
    """Return a finding's evidence that comes from logs."""
    return [quote for quote in finding.evidence if isinstance(quote, _LogQuote)]
