"""Observations are recorded in the step that makes them."""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterable
from contextvars import ContextVar
from typing import Protocol, TypeVar

import pytest

from clusterspec.findings.blame import blaming
from clusterspec.findings.finding import Finding, Found
from clusterspec.findings.ref import Ref
from clusterspec.inventory import Planned
from clusterspec.probes.vantage import Vantage
from clusterspec.steps.vocabulary.rules import NONE_EXISTS
from clusterspec.steps.wiring import Observed, SayUnsupported

T = TypeVar("T")
WORKSTATION = "the operator's workstation"
COUNTING = ContextVar[Callable[[Iterable[Finding]], Iterable[Finding]]]("counting", default=iter)
"""While a scenario runs: returns those of its findings that count, and keeps the others in its record."""


def existing(kind: str, found: T, missing: Ref | None = None) -> T:
    """Return the objects of a kind; fail if there are none, of which any condition would be true.

    missing: the object to blame, if a certain one is meant.
    """
    with blaming(NONE_EXISTS, missing or Ref(kind, "", "")):
        assert found, f"there is no {kind}"
    return found


def no_findings(findings: Iterable[Finding]) -> None:
    """Fail if there is a finding that is neither accepted nor a warning; the report names each one as a cause."""
    if found := tuple(COUNTING.get()(findings)):
        raise Found(found)


def nothing_found(findings: Collection[Finding]) -> bool:
    """The condition of a wait that fails by its findings, and so needs no `blaming`."""
    return not findings


class Some(Protocol):
    """Like `existing`, for objects that this platform has and another cluster need not have."""

    def __call__(self, kind: str, found: T) -> T:
        """Return `found`. Without any, the scenario fails on this platform, and is unsupported elsewhere."""
        ...


@pytest.fixture
def some(inventory: Planned, unsupported: SayUnsupported) -> Some:
    """``some("PodDisruptionBudget", found)``: the positive witness of a scenario that holds on any cluster."""

    def witness(kind: str, found: T) -> T:
        if not found and not inventory.conventions:
            unsupported(f"there is no {kind}")
        return existing(kind, found)

    return witness


class Recorder(Protocol):
    """Records an observation and returns it."""

    def __call__(self, what: str, value: T, vantage: str | Vantage = WORKSTATION) -> T:
        """Record `value` as the observation of `what` from a vantage point; return it."""
        ...


@pytest.fixture
def record(observed: Observed) -> Recorder:
    """Record an observation and return it, so that a step asserts on what is recorded."""

    def call(what: str, value: T, vantage: str | Vantage = WORKSTATION) -> T:
        observed(what, value, vantage)
        return value

    return call


@pytest.fixture
def seen(record: Recorder) -> Recorder:
    """The former name of ``record``."""
    return record
