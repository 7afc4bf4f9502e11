"""Check that receivers accept the notifications of real alerts, using Alertmanager's counters in Prometheus.

`metrics` is an HTTP client for Prometheus. `alerts` is the Alertmanager object that findings are reported for.
"""

from collections.abc import Iterator, Sequence
from itertools import pairwise

from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.core.findings.rule import Rule
from clusterspec.core.jsonobjects import get_list
from clusterspec.probes.observability import prometheus
from clusterspec.probes.observability.servers import Server, format_duration
from clusterspec.probes.outcomes import CannotObserve

NOT_DELIVERED = Rule(
    "NotDelivered",
    summary="A receiver does not get Alertmanager's notifications.",
    remediation="Find the receiver and the error in Alertmanager's log, and correct that receiver.",
    failing="The last request to the webhook was answered with 401.",
    harmless="One request failed hours ago, and all later ones have passed.",
)


_REQUESTS_METRIC, _FAILURES_METRIC = (
    "alertmanager_notification_requests_total",
    "alertmanager_notification_requests_failed_total",
)
_WINDOW_SECONDS, _STEP_SECONDS = 6 * 3600, 10
_LONGEST_RETRY_SECONDS = 600
"""A failed notification is tried again at its group's interval, by default five minutes."""
_MIN_RECURRING_FAILURES = 3


def is_counted(metrics: Server) -> bool:
    """Return whether Prometheus scrapes Alertmanager."""
    return bool(prometheus.query(metrics, f"count({_REQUESTS_METRIC})"))


def has_sent_any(metrics: Server) -> bool:
    """Return whether the counters show any notification attempt, including attempts before a recent restart."""
    return bool(prometheus.query(metrics, f"max(max_over_time({_REQUESTS_METRIC}[{_WINDOW_SECONDS}s])) > 0"))


def find_failing_integrations(metrics: Server, alerts: Ref, now: float) -> Iterator[Finding]:
    """Yield each integration whose last request failed, or that fails repeatedly between successes.

    Raises CannotObserve if Prometheus does not store the failure counter.
    """
    if not prometheus.query(metrics, f"count({_FAILURES_METRIC})"):
        raise CannotObserve("failed notifications", str(metrics.object), f"{_FAILURES_METRIC} has no series")
    failures = _find_increases(metrics, _FAILURES_METRIC, now)
    successes = _find_increases(metrics, f"{_REQUESTS_METRIC} - {_FAILURES_METRIC}", now) if failures else {}
    for integration, times in sorted(failures.items()):
        if max(successes.get(integration, [0.0])) < times[-1]:
            message = (
                f"its last notification by {integration} failed "
                f"{format_duration(max(1, round(now - times[-1])))} ago"
            )
        elif _is_recurring(times, now):
            message = f"notifications through {integration} fail repeatedly, although others succeed"
        else:
            continue
        yield Finding.of(NOT_DELIVERED, alerts, message)


def _is_recurring(times: Sequence[float], now: float) -> bool:
    """Return whether the latest failures are as close together as retries, and are still going on."""
    gap = max((later - earlier for earlier, later in pairwise(times[-_MIN_RECURRING_FAILURES:])), default=0.0)
    return (
        len(times) >= _MIN_RECURRING_FAILURES
        and gap <= _LONGEST_RETRY_SECONDS
        and now - times[-1] <= 2 * gap + _STEP_SECONDS
    )


def _find_increases(metrics: Server, counter: str, now: float) -> dict[str, list[float]]:
    """Return the Unix times at which a counter of any replica rose, by integration."""
    # Most integrations are never used, so zeros are left out.
    expression = f"({counter}) > 0"
    response = metrics.json(
        "/api/v1/query_range", query=expression, start=now - _WINDOW_SECONDS, end=now, step=_STEP_SECONDS
    )
    increase_times = dict[str, set[float]]()
    for series in get_list(response, "data", "result"):
        values = series["values"]
        is_new = values[0][0] > now - _WINDOW_SECONDS + _STEP_SECONDS
        for (_, before), (time, after) in pairwise([(0.0, "0"), *values] if is_new else values):
            # A counter that decreased was reset by a restart.
            if after != before:
                increase_times.setdefault(series["metric"].get("integration", ""), set()).add(time)
    return {integration: sorted(times) for integration, times in increase_times.items()}
