"""Attributes a step's failure to the lab's host if CPU starvation exhausted one of the scenario's timeouts."""

from __future__ import annotations

from clusterspec.findings.finding import Finding
from clusterspec.findings.ref import Ref
from clusterspec.probes import deadlines
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.waiting import NeverHappened, NeverObserved

LAB_HOST = Ref("Machine", "", "lab-host")
_ATTRIBUTE = "host_overload"


def mark_failure(error: BaseException) -> None:
    """Mark the error that ended a step, if the host explains it."""
    overload = deadlines.take_overload()
    if isinstance(error, NeverHappened | NeverObserved):
        # A wait that had its full time has failed, whatever happened to earlier requests.
        overload = error.story.overload
    if overload and isinstance(error, AssertionError | CannotObserve):
        setattr(error, _ATTRIBUTE, Finding.of(deadlines.HOST_OVERLOADED, LAB_HOST, str(overload)))


def get_finding(error: BaseException | None) -> Finding | None:
    """Return the finding that `mark_failure` gave an error."""
    return getattr(error, _ATTRIBUTE, None)
