"""Resource usage levels, and forecasts from earlier runs of when each resource will be full."""

import statistics
from collections.abc import Iterable, Mapping
from dataclasses import dataclass
from datetime import UTC, datetime, timedelta
from itertools import combinations, pairwise

from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.order import sort_findings
from clusterspec.core.findings.ref import Ref
from clusterspec.core.findings.rule import Rule
from clusterspec.core.text import format_size

EXPIRED = Rule(
    "Expired",
    summary="A certificate, token or client secret has expired.",
    remediation="Replace the credential, or remove it if nothing uses it.",
    failing="A kubeconfig in a Secret has a certificate that expired last week.",
    harmless="An old CA in a bundle has expired, but a newer CA is still valid.",
)
EXPIRES_SOON = Rule(
    "ExpiresSoon",
    summary="A certificate, token or client secret expires within the forecast period.",
    remediation="Replace the credential, or remove it if nothing uses it.",
    failing="The secret of a Harbor robot account expires next week.",
    harmless="A controller manages a token with a one-hour lifetime.",
)


Series = list[tuple[float, float]]
"""Samples of one resource as (Unix time, amount used), oldest first."""
DAY = 86400.0
_RETENTION, _MIN_INTERVAL = 30 * DAY, DAY / 4
"""The retention period of samples and the minimum interval between them, in seconds."""
_MIN_TREND_SAMPLES, _MIN_TREND_SECONDS = 3, 1.5 * DAY
"""The minimum sample count and time span for a trend: three nightly runs."""
_CLEANUP_RATIO = 0.9
"""A sample below this fraction of the previous one indicates a cleanup and starts a new trend."""
BYTES_UNIT = "bytes"


@dataclass(frozen=True, slots=True)
class Level:
    """The current usage of a limited resource of an object, such as a node or a PVC.

    Attributes:
        what: The name of the resource, such as "space" or "inodes".
        rule: The rule under which a nearly exhausted resource is reported.
        unit: The unit of `used` and `limit`: `BYTES_UNIT`, or "" for a plain number.
        full: The fraction of the limit from which the resource counts as nearly full.

    """

    object: Ref
    what: str
    used: float
    limit: float
    rule: Rule
    remediation: str
    unit: str = ""
    full: float = 0.9

    @property
    def name(self) -> str:
        """The key of this level in the history."""
        return f"{self.object}: {self.what}"

    @property
    def is_nearly_full(self) -> bool:
        """Whether usage has reached the threshold. A limit of 0 forbids use and never counts as full."""
        return self.limit > 0 and self.used >= self.full * self.limit

    @property
    def state(self) -> str:
        """Usage against the limit, if there is one: "pods: 110 of 110 (100%): it is full"."""
        amounts = f"{self.amount(self.used)} of {self.amount(self.limit)} ({self.used / self.limit:.0%})"
        return f"{self.what}: {amounts}{': it is full' if self.used >= self.limit else ''}"

    def amount(self, number: float) -> str:
        """Format a number in this resource's unit."""
        if self.unit == BYTES_UNIT:
            return format_size(number)
        return f"{number:.10g}" if number == round(number) else f"{number:.2f}"

    def __str__(self) -> str:
        return f"{self.name}: {self.amount(self.used)} of {self.amount(self.limit)}"


def extend_history(history: Mapping[str, Series], levels: Iterable[Level], now: float) -> dict[str, Series]:
    """Return the history with the current levels added and expired samples removed."""
    updated = {
        name: [(time, used) for time, used in series if 0 < now - time < _RETENTION]
        for name, series in history.items()
    }
    for level in levels:
        series = updated.setdefault(level.name, [])
        if len(series) > 1 and now - series[-2][0] < 2 * _MIN_INTERVAL:
            series.pop()
        series.append((now, level.used))
    return {name: series for name, series in updated.items() if series}


def estimate_growth_rate(series: Series) -> float:
    """Return the growth per second since the last cleanup, or 0 if there is no trend.

    Uses the Theil-Sen estimator, the median slope between all samples. A single jump, or growth that has stopped, is
    not a trend.
    """
    recent: Series = []
    previous_used = None
    for time, used in series:
        if previous_used is not None and used < _CLEANUP_RATIO * previous_used:
            recent.clear()
        recent.append((time, used))
        previous_used = used
    times = [time for time, _ in recent]
    if len(times) < _MIN_TREND_SAMPLES or times[-1] - times[0] < _MIN_TREND_SECONDS:
        return 0.0
    slopes = [(after - before) / (end - start) for (start, before), (end, after) in combinations(recent, 2)]
    rises = [after > before for (_, before), (_, after) in pairwise(recent)]
    is_still_growing = sum(rises) > 1 and any(rises[-2:])
    return max(statistics.median(slopes), 0.0) if is_still_growing else 0.0


def forecast_exhaustion(
    levels: Iterable[Level], history: Mapping[str, Series], now: float, days: int
) -> list[Finding]:
    """Return findings for resources that are nearly full or will be soon.

    `history` must include the current levels.
    """
    findings: list[Finding] = []
    for level in levels:
        if level.limit <= 0:
            continue
        series = history.get(level.name, [])
        rate = estimate_growth_rate(series)
        days_left = max(level.limit - level.used, 0) / rate / DAY if rate else float("inf")
        if not level.is_nearly_full and days_left > days:
            continue
        message = level.state
        if level.used < level.limit and days_left < 10 * 365:
            day = datetime.fromtimestamp(now, UTC) + timedelta(days=days_left)
            message += f", {level.amount(rate * DAY)} more each day: full on {day:%Y-%m-%d}"
        recent_samples = (
            f"{datetime.fromtimestamp(timestamp, UTC):%Y-%m-%d %H:%M}: {level.amount(used)}"
            for timestamp, used in series[-7:]
        )
        findings.append(
            Finding.of(level.rule, level.object, message, *recent_samples, remediation=level.remediation)
        )
    return sort_findings(findings)


@dataclass(frozen=True, slots=True)
class Expiry:
    """The expiry time, in UTC, of a credential that `object` holds.

    `what` describes the credential in messages, such as "the JWT in its key token".
    """

    object: Ref
    what: str
    ends: datetime

    def __str__(self) -> str:
        return f"{self.object}: {self.what} until {self.ends:%Y-%m-%d %H:%M} UTC"


def find_expiring(expiries: Iterable[Expiry], now: datetime, days: int) -> list[Finding]:
    """Return findings for credentials that have expired or expire within `days`."""
    return sort_findings(
        Finding.of(
            EXPIRED if expiry.ends <= now else EXPIRES_SOON,
            expiry.object,
            f"{expiry.what} {'expired' if expiry.ends <= now else 'expires'} on {expiry.ends:%Y-%m-%d at %H:%M} UTC",
        )
        for expiry in expiries
        if expiry.ends < now + timedelta(days=days)
    )
