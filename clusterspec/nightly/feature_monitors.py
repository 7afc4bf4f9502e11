"""Reports each feature of `[nightly.features]` to its own monitor."""

from collections import Counter
from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor

from clusterspec.check.diagnosis.scenario import Name
from clusterspec.core import suites, text
from clusterspec.core.suites import Suite
from clusterspec.nightly import heartbeat, schedules
from clusterspec.nightly.configuration import NightlyConfig
from clusterspec.nightly.delivery import NotDelivered, try_channel
from clusterspec.nightly.outcome import NightlyRun, Outcome
from clusterspec.nightly.statuses import ScenarioStatus
from clusterspec.reports.evaluation.run_evaluation import is_planned
from clusterspec.reports.record.model import Verdict
from clusterspec.target.inventory import Heartbeat, ParsedInventory
lazy from clusterspec.journeys.features import loading

NOT_TRIED = "not tried: Gatus and Uptime Kuma would record a test message as a real result"
_MAX_PARALLEL_REQUESTS = 4
"""Requests run in parallel, because each can take a minute if the status page is unreachable."""


def select_monitors(inventory: ParsedInventory, schedule: str) -> dict[str, Heartbeat]:
    """Return the monitors that the runs of a schedule report to. The nightly run has the schedule ""."""
    monitors = inventory.nightly.features
    return {name: monitor for name, monitor in monitors.items() if monitor.schedule in {None, schedule}}


def report_features(
    config: NightlyConfig, nightly_run: NightlyRun, statuses: Sequence[ScenarioStatus]
) -> None:
    """Send each feature's result, if this run has one. After trying all, raise ``NotDelivered`` if any failed."""
    monitors = select_monitors(config.inventory, config.schedule)
    results = {selector: evaluate_feature(config, selector, nightly_run, statuses) for selector in monitors}

    def send(selector: str) -> list[str]:
        monitor, result = monitors[selector], results[selector]
        if result is None:
            return []
        errors = try_channel(
            f"monitor of {selector}",
            lambda: heartbeat.report_outcome(monitor, config.read_credential(monitor.credential), result),
        )
        return list(errors)

    with ThreadPoolExecutor(_MAX_PARALLEL_REQUESTS) as pool:
        _raise_for_errors([error for errors in pool.map(send, monitors) for error in errors])


def evaluate_feature(
    config: NightlyConfig, selector: str, nightly_run: NightlyRun, statuses: Sequence[ScenarioStatus]
) -> NightlyRun | None:
    """Return the part of a run that concerns one feature, or None if the run is inconclusive for that feature.

    Passing scenarios say nothing about those that did not run, so a partial run can only report a failure.
    """
    expected = list_scenarios(config.inventory, selector, _list_suites(config))
    files = {f"features/{name.feature}.feature" for name in expected}  # the ids of invalid feature files
    recorded = [
        status
        for status in statuses
        if (suites.matches_selector(selector, status.name) or status.id in files)
        and status.verdict is not Verdict.PLANNED
    ]
    failed = [status for status in recorded if status.verdict is Verdict.FAIL]
    inconclusive = [status for status in recorded if status.verdict not in {Verdict.PASS, Verdict.FAIL}]
    reasons = [f"{status.id}: {status.verdict.value}: {status.reason}" for status in (*failed, *inconclusive)]
    if not expected and not recorded:
        reasons = [f"No scenario, feature or category is called {selector}, or its file is not valid."]
    elif not reasons and not nightly_run.scenarios and _is_selected(config, expected):
        # The run recorded no scenario at all, so its own first reason applies to this feature.
        reasons = [text.first_line(reason) for reason in nightly_run.reasons[:1]]
    is_complete = bool(expected) and {*map(str, expected)} <= {status.id for status in statuses}
    if failed:
        outcome = Outcome.RED
    elif reasons:
        outcome = Outcome.UNKNOWN
    elif is_complete and recorded:
        outcome = Outcome.GREEN
    else:
        return None
    return NightlyRun(
        cluster=selector,
        profile=nightly_run.profile,
        outcome=outcome,
        started=nightly_run.finished - sum(status.seconds for status in recorded),
        finished=nightly_run.finished,
        reasons=tuple(reasons),
        run_id=nightly_run.run_id,
        counts=Counter(status.verdict.value for status in recorded),
    )


def list_scenarios(inventory: ParsedInventory, selector: str, searched: Sequence[Suite]) -> list[Name]:
    """Return the scenarios and example rows that a selector matches, except the planned ones."""
    return [
        name
        for suite in searched
        if suites.find_feature_files(selector, suite)
        for name, tags in loading.load_tags_by_name(suite.features, lambda: inventory).items()
        if suites.matches_selector(selector, name) and not is_planned(tags)
    ]


def send_test_pings(config: NightlyConfig) -> bool:
    """Test the monitors without changing their state; return whether all could be tested. Raises ``NotDelivered``."""
    errors: list[str] = []
    tested: list[bool] = []
    for selector, monitor in select_monitors(config.inventory, config.schedule).items():
        if not list_scenarios(config.inventory, selector, _list_suites(config)):
            errors.append(f"no scenario, feature or category is called {selector}")
        errors += try_channel(
            f"monitor of {selector}",
            lambda monitor=monitor: tested.append(
                heartbeat.send_test_ping(monitor, config.read_credential(monitor.credential))
            ),
        )
    _raise_for_errors(errors)
    return all(tested)


def _is_selected(config: NightlyConfig, names: Sequence[Name]) -> bool:
    return any(suites.matches_selector(selector, name) for selector in config.selectors for name in names)


def _list_suites(config: NightlyConfig) -> list[Suite]:
    return schedules.list_suites(config.inventory, config.file, config.suite, config.root)


def _raise_for_errors(errors: Sequence[str]) -> None:
    if errors:
        raise NotDelivered("; ".join(error.removeprefix("The monitor of ").rstrip(".") for error in errors))
