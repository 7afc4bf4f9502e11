"""Helpers with which steps record observations and fail on findings."""

from collections.abc import Callable, Collection, Iterable
from contextvars import ContextVar
from typing import Protocol

import pytest

from clusterspec.core.findings.blame import blaming
from clusterspec.core.findings.finding import Finding, Found
from clusterspec.core.findings.ref import Ref
from clusterspec.journeys.rules.shared import NONE_EXISTS
from clusterspec.journeys.wiring import AddObservation, StopAsUnsupported
from clusterspec.probes.vantage import Vantage
from clusterspec.target.inventory import Inventory

WORKSTATION = "the operator's workstation"
FINDINGS_FILTER = ContextVar[Callable[[Iterable[Finding]], Iterable[Finding]]]("counting", default=iter)
"""The running scenario's filter. It returns the findings that fail the scenario, and records the others."""


def require_any[T](kind: str, objects: T, missing: Ref | None = None) -> T:
    """Return the objects, and fail if there are none, because any condition would then hold trivially.

    `missing` is the object to report, if a specific one is expected.
    """
    with blaming(NONE_EXISTS, missing or Ref(kind, "", "")):
        assert objects, f"there is no {kind}"
    return objects


def no_findings(findings: Iterable[Finding]) -> None:
    """Fail if there is a finding that is neither accepted nor a warning; the report names each one as a cause."""
    if failures := tuple(FINDINGS_FILTER.get()(findings)):
        raise Found(failures)


def nothing_found(findings: Collection[Finding]) -> bool:
    """Return whether there are no findings, for use as the condition of `eventually` or `holds`.

    On failure, those functions report the remaining findings directly, so the call needs no `blaming` block.
    """
    return not findings


class RequireSome(Protocol):
    """Like `require_any`, but for objects that are mandatory only on the reference platform."""

    def __call__[T](self, kind: str, found: T) -> T:
        """Return the objects in `found`, or stop the scenario if there are none.

        The scenario then fails on the reference platform (`inventory.conventions`), and is unsupported elsewhere.
        """
        ...


@pytest.fixture
def some(inventory: Inventory, unsupported: StopAsUnsupported) -> RequireSome:
    """Return a guard that keeps a scenario from passing with nothing to check: `some("Ingress", ingresses)`."""

    def require_some[T](kind: str, found: T) -> T:
        if not found and not inventory.conventions:
            unsupported(f"there is no {kind}")
        return require_any(kind, found)

    return require_some


class Recorder(Protocol):
    """Records an observation and returns it."""

    def __call__[T](self, what: str, value: T, vantage: str | Vantage = WORKSTATION) -> T:
        """Add `value` to the report under the label `what`, and return the value."""
        ...


@pytest.fixture
def record(observed: AddObservation) -> Recorder:
    """Record an observation and return it, so that a step asserts on what is recorded."""

    def record_value[T](what: str, value: T, vantage: str | Vantage = WORKSTATION) -> T:
        observed(what, value, vantage)
        return value

    return record_value
