"""Recognizes logged errors that a passing negative test, such as a forged login, has provoked."""

import re
from collections.abc import Iterable, Sequence
from dataclasses import replace
from datetime import timedelta

from clusterspec.core import text
from clusterspec.reports.evaluation.scenario_result import ScenarioResult
from clusterspec.reports.record.model import Cause, Scenario, Verdict

_NEGATIVE_TEST = re.compile(r"(?i)\b(?:rejects?|rejected|refuses?|refused|denies|denied|cannot|forged)\b")
_ERROR_LOGGED = "ErrorLogged"
"""The fallback rule for logged errors. Only such an error can come from a rejected request."""


def began_during_negative_test(cause: Cause, scenarios: Iterable[Scenario]) -> bool:
    """Whether a finding began while a scenario was running that expected a request to be rejected."""
    if (began := text.parse_utc_time(cause.since)) is None:
        return False
    for scenario in scenarios:
        started = text.parse_utc_time(scenario.started)
        if not (started and scenario.verdict is Verdict.PASS and _NEGATIVE_TEST.search(scenario.name)):
            continue
        # The time of a finding has no fractions of a second.
        if started.replace(microsecond=0) <= began <= started + timedelta(seconds=scenario.seconds + 1):
            return True
    return False


def drop_provoked_suspects(result: ScenarioResult, scenarios: Sequence[Scenario]) -> ScenarioResult:
    """Return a result without the suspects that are only errors which negative tests have provoked."""
    scenario = result.scenario
    kept = tuple(
        cause
        for cause in scenario.diagnosis
        if not (
            cause.suspect
            and cause.reason == _ERROR_LOGGED
            and not cause.affects
            and began_during_negative_test(cause, scenarios)
        )
    )
    if kept == scenario.diagnosis:
        return result
    names = tuple(dict.fromkeys(name for cause in kept for name in (cause.name, cause.reason)))
    return replace(
        result, scenario=replace(scenario, diagnosis=kept, causes=names, root=next(iter(names), ""))
    )
