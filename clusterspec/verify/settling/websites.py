"""Checks the websites for ``clusterspec verify``, and retries while a new failure may be transient."""

from collections.abc import Callable, Iterable
from contextlib import suppress

from clusterspec.check.health.ingress.hosts import ROUTE_KINDS
from clusterspec.probes.waiting import NO_PROGRESS, NeverHappened, Progress, Timeouts, eventually
from clusterspec.reports.record.model import Cause, Scenario
from clusterspec.verify.regressions.rules import NEW_ERROR_LOGGED, SIGNAL_LOST
from clusterspec.verify.settling.watch import ClusterObservation
from clusterspec.verify.verdicts.comparison import Comparison

_CONFIRMED_REASONS = frozenset({NEW_ERROR_LOGGED.reason, SIGNAL_LOST.reason})
"""These checks have already waited for a recovery."""
_ROLLOUT_TIMEOUTS = Timeouts(within=10, every=3)
"""Retry period for existing hosts, in seconds. A proxy learns of new pods a moment after they are ready."""
_NEW_HOST_TIMEOUTS = Timeouts(within=180, every=10)
"""Retry period for new hosts. Publishing a DNS record takes up to a minute, and resolvers cache its absence."""


def check_until_stable(
    observation: ClusterObservation,
    check_websites: Callable[[], Iterable[Scenario]],
    progress: Progress = NO_PROGRESS,
) -> tuple[Scenario, ...]:
    """Repeat the website checks until new failures clear or time runs out. Return the last results."""
    comparison, attempts = observation.comparison, [tuple(check_websites())]
    # Do not retry if the cluster's objects already show a new problem.
    if comparison.earlier is None or any(comparison.new(observation.scenarios)):
        return attempts[-1]
    if any(cause.reason in _CONFIRMED_REASONS for cause in comparison.new(attempts[-1])):
        return attempts[-1]
    new_hosts = _find_new_hosts(comparison)

    def affects_only_new_hosts(cause: Cause) -> bool:
        return bool(cause.affects) and new_hosts.issuperset(cause.affects)

    def list_new_failures() -> list[Cause]:
        return list(comparison.new(attempts[-1]))

    def retry() -> str:
        attempts.append(tuple(check_websites()))
        return next((cause.statement for cause in list_new_failures()), "no website has a new failure")

    def wait(timeouts: Timeouts, is_over: Callable[[list[Cause]], bool]) -> None:
        if is_over(list_new_failures()):
            return
        with suppress(NeverHappened):
            eventually(
                retry,
                lambda _: is_over(list_new_failures()),
                expected="the websites answer",
                timeouts=timeouts,
                progress=progress,
            )

    wait(_ROLLOUT_TIMEOUTS, lambda causes: all(map(affects_only_new_hosts, causes)))
    if all(map(affects_only_new_hosts, list_new_failures())):
        wait(_NEW_HOST_TIMEOUTS, lambda causes: not causes)
    return attempts[-1]


def _find_new_hosts(comparison: Comparison) -> set[str]:
    if comparison.before is None:
        return set()
    old_hosts = {host for state in comparison.before.objects.values() for host in state.hosts}
    routes = (state for ref, state in comparison.now.objects.items() if ref.kind in ROUTE_KINDS)
    return {host for state in routes for host in state.hosts} - old_hosts
