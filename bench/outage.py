"""How long a client cannot reach the API after a power cut of the node that holds the VIP."""

from __future__ import annotations

from concurrent.futures import ThreadPoolExecutor

from clusterspec.faults import hosts
from clusterspec.faults.health import HEALTHY
from clusterspec.probes.kubernetes import Api
from clusterspec.probes.outcomes import CannotObserve, NetworkFailure
from clusterspec.probes.waiting import SYSTEM_CLOCK, Timeouts, eventually
from clusterspec.provisioning.target import Target

EVERY = 0.05
"""Seconds between two requests, each over a new connection with a timeout of a second."""
BEFORE, CALM, AT_MOST = 40, 100, 1800
"""Requests before the power cut, successful ones after the outage, and in all."""
_OK = 200


def measure(target: Target) -> float:
    """Cut the power of the VIP's holder; returns the outage in seconds. Afterwards the cluster is healthy again."""
    if target.power is None:
        raise OSError(f"{target.name} cannot switch its machines off")
    api = Api(target.kubeconfig, target.vantages["workstation"], timeout=1.0)
    answers: list[tuple[float, float, bool]] = []

    def probe_api() -> None:
        start_time = SYSTEM_CLOCK.now()
        try:
            reply = api.request("GET", "/readyz", what="the API at its VIP")
            answered = not isinstance(reply, NetworkFailure) and reply.status == _OK
        except CannotObserve:
            answered = False
        answers.append((start_time, SYSTEM_CLOCK.now(), answered))

    holder = hosts.find_vip_holder(target)
    try:
        with ThreadPoolExecutor(max_workers=64) as pool:
            for number in range(AT_MOST):
                pool.submit(probe_api)
                if number == BEFORE:
                    pool.submit(target.power.off, holder)
                if number > BEFORE + CALM and all(answered for *_, answered in answers[-CALM:]):
                    break
                SYSTEM_CLOCK.sleep(EVERY)
    finally:
        target.power.on(holder)
    recovery_timeout = Timeouts(within=240.0, every=1.0, hold=3.0)
    eventually(
        lambda: HEALTHY.observe(target), HEALTHY.until, expected=HEALTHY.expected, timeouts=recovery_timeout
    )
    return outage(answers)


def outage(answers: list[tuple[float, float, bool]]) -> float:
    """Seconds from the last answer before the first failure to the first answer after the last failure.

    answers: (start, end, whether the API answered) of each request.
    """
    failures = sorted(start_time for start_time, _, answered in answers if not answered)
    if not failures:
        return 0.0
    before = [end_time for start_time, end_time, answered in answers if answered and start_time < failures[0]]
    after = [end_time for start_time, end_time, answered in answers if answered and start_time > failures[-1]]
    if not before or not after:
        raise OSError("the API did not answer before or after the outage")
    return min(after) - max(before)
