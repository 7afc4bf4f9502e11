"""Attaches a finding (an object, a rule and advice) to a step's failed assertion or wait.

A plain AssertionError in a Gherkin step does not say which Kubernetes object is at fault. The attached finding
lets the report name that object. A `Found` error already carries findings, and is left unchanged.
"""

from collections.abc import Generator
from contextlib import contextmanager

from clusterspec.core.findings.finding import Finding, Found
from clusterspec.core.findings.ref import Ref
from clusterspec.core.findings.rule import Rule

_FINDING_ATTRIBUTE = "blamed"


@contextmanager
def blaming(rule: Rule, subject: Ref, remediation: str | None = None) -> Generator[None]:
    """Attribute a failed assertion or wait in the block to a rule and an object.

    Root-cause analysis still runs on the failure, and the attached finding is reported only if no deeper cause
    is confirmed. In nested blocks, the innermost wins. `remediation` replaces the rule's advice with advice
    specific to this object.
    """
    try:
        yield
    except AssertionError as failure:
        if not isinstance(failure, Found) and get_attached_finding(failure) is None:
            message = str(failure).partition("\n")[0]
            attach_finding(failure, Finding.of(rule, subject, message, remediation=remediation))
        raise


def attach_finding(failure: AssertionError, finding: Finding) -> None:
    """Attach a finding to a failure, in place of any earlier one."""
    setattr(failure, _FINDING_ATTRIBUTE, finding)


def get_attached_finding(failure: BaseException) -> Finding | None:
    """Return the finding that `blaming` attached to a failure."""
    return getattr(failure, _FINDING_ATTRIBUTE, None)
