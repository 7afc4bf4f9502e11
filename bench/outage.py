"""How long a client cannot reach the API after a power cut of the node that holds the VIP."""

from concurrent.futures import ThreadPoolExecutor

from clusterspec.lab.faults import hosts
from clusterspec.lab.faults.health import HEALTHY
from clusterspec.probes.kubernetes import Api
from clusterspec.probes.outcomes import CannotObserve, NetworkFailure
from clusterspec.probes.waiting import SYSTEM_CLOCK, Timeouts, eventually
from clusterspec.target.target import Target

INTERVAL_SECONDS = 0.05
"""Seconds between two requests, each over a new connection with a timeout of a second."""
REQUESTS_BEFORE_CUT, SUCCESSES_AFTER_OUTAGE, MAX_REQUESTS = 40, 100, 1800
_OK = 200


def measure(target: Target) -> float:
    """Cut the power of the VIP's holder; returns the outage in seconds. Afterwards the cluster is healthy again."""
    if target.power is None:
        raise OSError(f"{target.name} cannot switch its machines off")
    api = Api(target.kubeconfig, target.vantages["workstation"], timeout=1.0)
    samples: list[tuple[float, float, bool]] = []

    def probe_api() -> None:
        start_time = SYSTEM_CLOCK.now()
        try:
            reply = api.request("GET", "/readyz", what="the API at its VIP")
            succeeded = not isinstance(reply, NetworkFailure) and reply.status == _OK
        except CannotObserve:
            succeeded = False
        samples.append((start_time, SYSTEM_CLOCK.now(), succeeded))

    holder = hosts.find_vip_holder(target)
    try:
        with ThreadPoolExecutor(max_workers=64) as pool:
            for number in range(MAX_REQUESTS):
                pool.submit(probe_api)
                if number == REQUESTS_BEFORE_CUT:
                    pool.submit(target.power.off, holder)
                if number > REQUESTS_BEFORE_CUT + SUCCESSES_AFTER_OUTAGE and all(
                    succeeded for *_, succeeded in samples[-SUCCESSES_AFTER_OUTAGE:]
                ):
                    break
                SYSTEM_CLOCK.sleep(INTERVAL_SECONDS)
    finally:
        target.power.on(holder)
    recovery_timeout = Timeouts(within=240.0, every=1.0, hold=3.0)
    eventually(
        lambda: HEALTHY.observe(target), HEALTHY.until, expected=HEALTHY.expected, timeouts=recovery_timeout
    )
    return outage(samples)


def outage(samples: list[tuple[float, float, bool]]) -> float:
    """Return the seconds from the last success before the first failure to the first success after the last failure.

    `samples` holds (start, end, succeeded) for each request.
    """
    failures = sorted(start_time for start_time, _, succeeded in samples if not succeeded)
    if not failures:
        return 0.0
    before = [
        end_time for start_time, end_time, succeeded in samples if succeeded and start_time < failures[0]
    ]
    after = [
        end_time for start_time, end_time, succeeded in samples if succeeded and start_time > failures[-1]
    ]
    if not before or not after:
        raise OSError("the API did not answer before or after the outage")
    return min(after) - max(before)
