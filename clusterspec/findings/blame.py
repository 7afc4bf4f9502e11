"""Gives the assertion or the wait of a step an object and a next step."""

from __future__ import annotations

from collections.abc import Generator
from contextlib import contextmanager

from clusterspec.findings.finding import Finding, Found
from clusterspec.findings.ref import Ref
from clusterspec.findings.rule import Rule

_FINDING = "blamed"


@contextmanager
def blaming(rule: Rule, subject: Ref, remediation: str | None = None) -> Generator[None]:
    """Say what is wrong with which object if an assertion or a wait in the block fails.

    The failure is traced as any other; this finding is its cause where nothing deeper is confirmed. Of nested blocks
    the innermost counts. remediation: one that names this object's own values.
    """
    try:
        yield
    except AssertionError as failure:
        if not isinstance(failure, Found) and blamed(failure) is None:
            message = str(failure).partition("\n")[0]
            setattr(failure, _FINDING, Finding.of(rule, subject, message, remediation=remediation))
        raise


def blamed(failure: BaseException) -> Finding | None:
    """Return the finding that `blaming` has given a failure."""
    return getattr(failure, _FINDING, None)
