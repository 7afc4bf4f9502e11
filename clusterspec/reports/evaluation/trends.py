"""Analyses a scenario's history: how long it has been failing, and whether it regressed or is flapping."""

import itertools
import math
from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from functools import cache

from clusterspec.core import text
from clusterspec.reports.record.model import Verdict
from clusterspec.reports.record.past import PastRun

RECENT_RUNS, EARLIER_RUNS = 14, 30
"""The number of recent runs, and the number of earlier runs that they are compared with."""
SIGNIFICANCE_LEVEL = 0.01
"""A lower p-value means that the failure rate has changed."""
_SLOWER_FACTOR, _SLOWER_SECONDS = 1.5, 2.0
"""A duration counts as slower if it exceeds the usual one by both this factor and this many seconds."""
REGRESSED, FLAPPING = "regressed", "flapping"


@dataclass(frozen=True, slots=True)
class FailureTrend:
    """How often a scenario failed recently (``reds`` of ``runs``) and earlier (``reds_before`` of ``runs_before``).

    ``kind`` is ``regressed`` if the failure rate rose significantly, ``flapping`` if the scenario started failing
    several times without such a rise, or else "". ``chance`` is the p-value of the difference between the two rates.
    """

    kind: str = ""
    reds: int = 0
    runs: int = 0
    reds_before: int = 0
    runs_before: int = 0
    chance: float = 1.0

    def __str__(self) -> str:
        if not self.kind:
            return ""
        before = f" and in {self.reds_before} of the {self.runs_before} before" if self.runs_before else ""
        p_value = f" (p = {self.chance:.2g})" if self.kind == REGRESSED else ""
        return f"{self.kind.capitalize()}: red in {self.reds} of the last {self.runs} runs{before}{p_value}."


def classify_trend(reds: Sequence[bool]) -> FailureTrend:
    """Classify a series of failure flags, oldest first. At least ``RECENT_RUNS`` runs are needed."""
    if len(reds) < RECENT_RUNS:
        return FailureTrend()
    recent, before = reds[-RECENT_RUNS:], reds[-RECENT_RUNS - EARLIER_RUNS : -RECENT_RUNS]
    failures, failures_before = sum(recent), sum(before)
    p_value = compute_fisher_p_value(
        failures, len(recent) - failures, failures_before, len(before) - failures_before
    )
    has_increased = failures * len(before) > failures_before * len(recent)
    failure_streaks = sum(failed for failed, _ in itertools.groupby((*before, *recent)))
    kind = ""
    if has_increased and p_value < SIGNIFICANCE_LEVEL:
        kind = REGRESSED
    elif failure_streaks > 1 and failures:
        kind = FLAPPING
    return FailureTrend(kind, failures, len(recent), failures_before, len(before), p_value)


@cache
def compute_fisher_p_value(red: int, green: int, red_before: int, green_before: int) -> float:
    """Return the two-sided p-value of Fisher's exact test: how often chance splits the failures this unevenly."""
    runs, reds, total = red + green, red + red_before, red + green + red_before + green_before

    def ways(count: int) -> int:
        return math.comb(reds, count) * math.comb(total - reds, runs - count)

    possible = range(max(0, runs + reds - total), min(runs, reds) + 1)
    as_uneven = sum(ways(count) for count in possible if ways(count) <= ways(red))
    return as_uneven / math.comb(total, runs)


def classify_scenario_trend(
    scenario: str, runs: Iterable[PastRun], now: Verdict | None = None
) -> FailureTrend:
    """Classify a scenario's trend over ``runs`` (oldest first), followed by its current verdict ``now``, if given.

    Runs that did not execute the scenario are ignored.
    """
    verdicts = [run.verdicts.get(scenario) for run in runs]
    return classify_verdicts((*verdicts, now))


def classify_verdicts(verdicts: Iterable[Verdict | None]) -> FailureTrend:
    """Classify a series of verdicts, oldest first. Only those of a scenario that was executed count."""
    observed = (Verdict.PASS, Verdict.FAIL, Verdict.UNKNOWN)
    return classify_trend([verdict is not Verdict.PASS for verdict in verdicts if verdict in observed])


def is_slower(usually: float, now: float) -> bool:
    """Whether something takes much longer than usual, in seconds."""
    return now > usually * _SLOWER_FACTOR and now > usually + _SLOWER_SECONDS


def describe_failure_streak(failures: Sequence[PastRun], *, is_first: bool = False) -> str:
    """Say how long a scenario has been red. ``failures`` are its red runs before the latest, newest first."""
    if failures:
        return f"Red for {len(failures) + 1} runs, since {text.format_display_time(failures[-1].started)}."
    return "Not seen before." if is_first else "New: it was not red in its previous run."
