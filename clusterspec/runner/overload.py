"""Attributes a step's failure to an overloaded host if CPU starvation caused a timeout.

The host is the machine that runs the lab. Such a failure says nothing about the cluster, so a finding that names the
host is attached to the exception.
"""

import re

from clusterspec.core.findings.finding import Finding, Found
from clusterspec.core.findings.ref import Ref
from clusterspec.probes import deadlines
from clusterspec.probes.describe import describe
from clusterspec.probes.host_load import NORMAL_TASKS_PER_CPU
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.waiting import NeverHappened, NeverObserved

LAB_HOST = Ref("Machine", "", "lab-host")
_ATTRIBUTE = "host_overload"
_MIN_SLOWDOWN = 2.0
"""The slowdown from which timeouts in proxies and servers are blamed on the host, since nothing extends them."""
_WINDOWS_SECONDS = (30.0, 120.0)
_STATUS = r"(?:\b(?:HTTP(?:/[\d.]+)?|status(?:[ _]code)?|returned error)[ :=]+|\Aassert )"
"""As in "HTTP 504", git's "The requested URL returned error: 504" and "assert 504 == 200"."""
_GATEWAY_TIMEOUT = rf"{_STATUS}504\b|Gateway Time-?out"
_NO_BACKEND = rf"{_STATUS}50[23]\b|Bad Gateway|Service (?:Temporarily )?Unavailable"
_OTHER_TIMEOUT = (
    r"timed out(?! after [\d.]+ s\b)|(?:i/o|handshake) timeout|deadline exceeded|Operation too slow"
)
"""Excludes "timed out after 30 s", which is a timeout of clusterspec that was already extended."""


def mark_failure(error: BaseException) -> None:
    """Attach a "host overloaded" finding to a step's exception if CPU starvation explains the failure."""
    overload = deadlines.take_overload()
    if isinstance(error, NeverHappened | NeverObserved):
        # These errors mean that polling for a condition timed out. Only an overload during that polling excuses the
        # failure; an overload during earlier requests does not.
        overload = error.story.overload
    if isinstance(error, AssertionError | CannotObserve) and (
        message := str(overload) if overload else _explain_remote_timeout(error)
    ):
        setattr(error, _ATTRIBUTE, Finding.of(deadlines.HOST_OVERLOADED, LAB_HOST, message))


def _explain_remote_timeout(error: AssertionError | CannotObserve) -> str:
    """Return a message if a proxy, server or program timed out while the host was starved; otherwise ""."""
    slowdown = max(map(deadlines.measure_slowdown, _WINDOWS_SECONDS))
    if slowdown < _MIN_SLOWDOWN:
        return ""
    pattern, observations = f"{_GATEWAY_TIMEOUT}|{_NO_BACKEND}|{_OTHER_TIMEOUT}", [str(error)]
    if isinstance(error, Found):
        observations = [finding.message for finding in error.findings]
    elif isinstance(error, NeverHappened | NeverObserved):
        observations = [describe(error.history[-1].value)]
        if error.story.looks > 1:
            # An extended wait has given the backend its full time, but no poll can outlast the proxy's timeout.
            pattern = _GATEWAY_TIMEOUT
    matches = [re.search(pattern, observation, re.IGNORECASE) for observation in observations]
    if not (matches and matches[0] and all(matches)):
        return ""
    return (
        f"the lab's host is overloaded, with about {slowdown * NORMAL_TASKS_PER_CPU:.0f} runnable tasks per CPU; "
        f"a timeout that clusterspec cannot extend has probably expired ({matches[0][0]})"
    )


def get_finding(error: BaseException | None) -> Finding | None:
    """Return the finding that `mark_failure` attached to an error, if any."""
    return getattr(error, _ATTRIBUTE, None)
