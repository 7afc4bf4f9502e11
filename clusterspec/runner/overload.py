"""Attributes a step's failure to an overloaded host if CPU starvation caused a timeout.

The host is the machine that runs the lab (the local test cluster). Such a failure says nothing about the cluster, so
a finding that names the host is attached to the exception.
"""

from __future__ import annotations

from clusterspec.findings.finding import Finding
from clusterspec.findings.ref import Ref
from clusterspec.probes import deadlines
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.waiting import NeverHappened, NeverObserved

LAB_HOST = Ref("Machine", "", "lab-host")
_ATTRIBUTE = "host_overload"


def mark_failure(error: BaseException) -> None:
    """Attach a "host overloaded" finding to a step's exception if CPU starvation explains the failure."""
    overload = deadlines.take_overload()
    if isinstance(error, NeverHappened | NeverObserved):
        # These errors mean that polling for a condition timed out. Only an overload during that polling excuses the
        # failure; an overload during earlier requests does not.
        overload = error.story.overload
    if overload and isinstance(error, AssertionError | CannotObserve):
        setattr(error, _ATTRIBUTE, Finding.of(deadlines.HOST_OVERLOADED, LAB_HOST, str(overload)))


def get_finding(error: BaseException | None) -> Finding | None:
    """Return the finding that `mark_failure` gave an error."""
    return getattr(error, _ATTRIBUTE, None)
