"""Reports the start and outcome of a nightly run through every configured channel.

The channels are notifications (sent to Apprise URLs, called addresses), an issue tracker, a heartbeat monitor,
per-feature monitors and Prometheus metrics. If a channel fails, the remaining channels are still used, and the
heartbeat and metrics report the failure. The nightly state file (`memory.py`) records what each recipient was sent, so
that only changes are announced.
"""

import tempfile
import time
from collections.abc import Callable, Iterator, Mapping
from dataclasses import dataclass, replace
from functools import partial
from pathlib import Path

from clusterspec.nightly import (
    bucket,
    feature_monitors,
    heartbeat,
    issues,
    memory,
    metrics,
    news,
    notifications,
    scenario_metrics,
    session,
)
from clusterspec.nightly.configuration import NightlyConfig
from clusterspec.nightly.delivery import try_channel
from clusterspec.nightly.memory import NightlyState
from clusterspec.nightly.outcome import NightlyRun, Outcome
from clusterspec.reports.evaluation.findings import FindingComparison, RunFinding
from clusterspec.target.inventory import Issues
from clusterspec.target.secret import Secret

CHANNEL_OK = "works"
_CHANNELS = ("notifications", "issues", "features", "heartbeat")
_ISSUE_RECIPIENT = "issue"
"""The recipient key of the issue tracker. Other recipients are keyed by their address fingerprint."""


def report_start(config: NightlyConfig, started: float | None = None) -> Iterator[str]:
    """Report that a nightly run has started. Yield an error message for each channel that fails.

    ``started`` is the Unix start time, by default now. It must equal `NightlyRun.started`, because Healthchecks matches
    the end of a run to its start.
    """
    reporter, settings = _Reporter.load(config), config.inventory.nightly
    now = time.time() if started is None else started
    reporter.state = reporter.state.with_start(now)
    yield from reporter.save_state(None, now + settings.deadline + session.GRACE_SECONDS)
    if monitor := settings.heartbeat:
        yield from try_channel(
            "heartbeat",
            lambda: heartbeat.report_start(monitor, config.read_credential(monitor.credential), now),
        )


def report_outcome(config: NightlyConfig, nightly_run: NightlyRun) -> Iterator[str]:
    """Report the outcome of a nightly run. Yield an error message for each channel that fails.

    The order is: save the state, send notifications, update the issue, report each feature, send the heartbeat, and
    save the state again with these deliveries. The heartbeat comes last, so that it can report the other failures.

    A run in a maintenance window is only recorded, and its heartbeat repeats the previous state. Per-feature
    monitors always get the real result. A schedule notifies of no failure below `nightly.failure_threshold`.
    """
    reporter, settings = _Reporter.load(config), config.inventory.nightly
    previous_state = reporter.state
    reporter.state = previous_state.after(nightly_run)
    problems = [*reporter.save_state(nightly_run)]
    senders: dict[str, Callable[[], object]] = {}
    if name := settings.notifications:
        senders["notifications"] = lambda: reporter.notify(name, nightly_run)
    if tracker := settings.issues:
        senders["issues"] = lambda: reporter.update_issue(tracker, nightly_run)
    is_frequent = bool(config.schedule or config.every)
    is_unconfirmed = is_frequent and 0 < reporter.state.failures < (settings.failure_threshold or 1)
    for channel, send in senders.items():
        if not (nightly_run.maintenance or is_unconfirmed):
            problems += reporter.deliver(channel, nightly_run, send)
        elif previous_state.delivered.get(channel, previous_state.finished) >= previous_state.finished:
            # Nothing is due, so a channel that was up to date must not look overdue.
            reporter.state = reporter.state.with_delivery(channel, nightly_run.finished)
    if feature_monitors.select_monitors(config.inventory, config.schedule):
        problems += reporter.deliver(
            "features",
            nightly_run,
            lambda: feature_monitors.report_features(config, nightly_run, reporter.state.scenarios),
        )
    if monitor := settings.heartbeat:
        channel_errors = tuple(problems)
        if nightly_run.maintenance:
            is_success = not (previous_state.alarmed or channel_errors)
        else:
            is_success = heartbeat.is_successful(nightly_run, channel_errors)
        reporter.state = replace(reporter.state, alarmed=not is_success)
        problems += reporter.deliver(
            "heartbeat",
            nightly_run,
            lambda: heartbeat.report_outcome(
                monitor,
                config.read_credential(monitor.credential),
                nightly_run,
                channel_errors,
                well=is_success,
            ),
        )
    yield from dict.fromkeys([*problems, *reporter.save_state(nightly_run)])


def send_test_messages(config: NightlyConfig) -> Mapping[str, str]:
    """Send a test message through every channel, and return each channel's result."""
    results = _test_channels(config)
    monitor = config.inventory.nightly.heartbeat
    if monitor and monitor.kind == "healthchecks":
        results["heartbeat"] = _get_channel_result(
            "heartbeat", lambda: heartbeat.send_test_ping(monitor, config.read_credential(monitor.credential))
        )
    elif monitor:
        product = "Gatus" if monitor.kind == "gatus" else "Uptime Kuma"
        results["heartbeat"] = f"not tried: {product} would record a test message as a real result"
    return results


def send_first_heartbeat(config: NightlyConfig) -> Mapping[str, str]:
    """Test every channel and, if all work, start the timers of the heartbeat monitor and the alerts.

    Return each channel's result. An alarm raised by an earlier run is not cleared.
    """
    settings, results = config.inventory.nightly, _test_channels(config)
    folders = {"metrics": settings.metrics, "pages": settings.pages, "saved runs": config.out}
    results |= {
        name: _get_channel_result(name, partial(_check_writable, folder))
        for name, folder in folders.items()
        if folder
    }
    monitor = settings.heartbeat
    if not settings.channels:
        return {**results, "heartbeat": "The heartbeat failed: the inventory has no [nightly.heartbeat]."}
    if not _all_work(results):
        return {**results, "heartbeat": "not sent"} if monitor else results
    reporter = _Reporter.load(config)
    message = f"Nightly runs of {config.inventory.cluster.name} are installed."
    is_success = not reporter.state.alarmed
    if monitor:
        results["heartbeat"] = _get_channel_result(
            "heartbeat",
            lambda: heartbeat.send_initial_result(
                monitor, config.read_credential(monitor.credential), message, well=is_success
            ),
        )
    if _all_work(results) and not reporter.state.finished:
        reporter.state = reporter.state.with_start(time.time())
        results["saved runs"] = next(reporter.save_state(None), CHANNEL_OK)
    return results


@dataclass
class _Reporter:
    """Sends a run's messages and keeps the nightly state file and metrics up to date.

    ``read_errors`` holds the errors from reading the state file. If there are any, the file must not be overwritten.
    """

    config: NightlyConfig
    state: NightlyState
    read_errors: tuple[str, ...] = ()

    @classmethod
    def load(cls, config: NightlyConfig) -> _Reporter:
        states = [NightlyState()]  # the last entry is used: this one, unless the file can be read
        read_errors = tuple(try_channel("memory", lambda: states.append(memory.read(config.memory))))
        channels = [name for name in _CHANNELS if getattr(config.inventory.nightly, name)]
        return cls(config, states[-1].keep_channels(channels), read_errors)

    def save_state(self, nightly_run: NightlyRun | None, deadline: float = 0.0) -> Iterator[str]:
        """Write the metrics and the state file, and yield any errors.

        While a run is in progress, `nightly_run` is None and `deadline` is the Unix time by which it must finish.
        """
        config, settings = self.config, self.config.inventory.nightly
        if (folder := settings.metrics) and config.schedule:
            cluster = config.inventory.cluster.name
            yield from try_channel(
                "metrics",
                lambda: scenario_metrics.write(folder, cluster, config.schedule, self.state, config.every),
            )
        elif folder:
            destination = (folder, config.inventory.cluster.name, config.profile)
            yield from try_channel(
                "metrics",
                lambda: metrics.write(
                    *destination, self.state, settings.budgets, nightly_run, deadline, config.every
                ),
            )
        yield from self.read_errors or try_channel("memory", lambda: memory.write(config.memory, self.state))

    def deliver(self, channel: str, nightly_run: NightlyRun, send: Callable[[], object]) -> list[str]:
        """Send through a channel, record the delivery in the state, and return any errors."""
        problems = [*try_channel(channel, send)]
        state = self.state
        self.state = (
            state.with_failure(channel) if problems else state.with_delivery(channel, nightly_run.finished)
        )
        return problems

    def notify(self, credential_name: str, nightly_run: NightlyRun) -> None:
        """Notify each address for which the outcome or the findings have changed.

        A new reminder to update the expected results (`to_pin`) is also sent. The addresses are read from the named
        credential. Raises ``NotDelivered`` or ``UserError``.
        """
        addresses = notifications.parse_addresses(self.config.read_credential(credential_name))
        changes = {
            address.fingerprint: self._compare_findings(address.fingerprint, nightly_run)
            for address in addresses
        }
        has_new_reminder = nightly_run.to_pin and nightly_run.to_pin != self.state.to_pin
        outcome_only = FindingComparison[RunFinding]()
        addresses_by_message: dict[FindingComparison[RunFinding], list[Secret]] = {}
        for address in addresses:
            findings = changes[address.fingerprint]
            if self.state.get_last_outcome(address.fingerprint) != nightly_run.outcome.word:
                recovered = findings.mended if nightly_run.outcome is Outcome.GREEN else ()
                addresses_by_message.setdefault(FindingComparison(mended=recovered), []).append(address)
            elif findings.new or findings.mended:
                addresses_by_message.setdefault(findings, []).append(address)
            elif has_new_reminder:
                addresses_by_message.setdefault(outcome_only, []).append(address)
        failed: dict[Secret, str] = {}
        for findings, recipients in addresses_by_message.items():
            failed |= notifications.try_notify(recipients, news.prepend_changes(nightly_run, findings))
        self._record_notifications(nightly_run, changes, {address.fingerprint for address in failed})
        notifications.raise_for_failures(failed)

    def _record_notifications(
        self, nightly_run: NightlyRun, changes: Mapping[str, FindingComparison[RunFinding]], failed: set[str]
    ) -> None:
        """Record what each address now knows. A failed one keeps its state, and is notified after the next run."""
        outcome, unchanged = nightly_run.outcome.word, {*failed, _ISSUE_RECIPIENT}
        findings = {
            recipient: known for recipient, known in self.state.findings.items() if recipient in unchanged
        }
        last_outcomes: dict[str, str] = {}
        for recipient, comparison in changes.items():
            if recipient in failed:
                last_outcomes[recipient] = self.state.get_last_outcome(recipient)
            else:
                last_outcomes[recipient] = outcome
                findings[recipient] = news.list_open_findings(comparison)
        self.state = replace(self.state, told=last_outcomes, findings=findings)
        if not failed:
            reminder = nightly_run.to_pin if nightly_run.run_id else self.state.to_pin
            self.state = replace(self.state, announced=outcome, to_pin=reminder)

    def update_issue(self, tracker: Issues, nightly_run: NightlyRun) -> None:
        """Open, comment on or close the issue. Raises ``NotDelivered`` or ``UserError``."""
        changes = self._compare_findings(_ISSUE_RECIPIENT, nightly_run)
        comment = news.prepend_changes(nightly_run, changes) if changes.new or changes.mended else None
        issues.open_or_close_issue(
            tracker, self.config.read_credential(tracker.credential), nightly_run, comment
        )
        if nightly_run.outcome in {Outcome.RED, Outcome.GREEN}:
            self.state = replace(
                self.state,
                findings={**self.state.findings, _ISSUE_RECIPIENT: news.list_open_findings(changes)},
            )

    def _compare_findings(self, recipient: str, nightly_run: NightlyRun) -> FindingComparison[RunFinding]:
        """Compare the findings with those that a recipient already received.

        State files from earlier releases list no findings, so their recipients are assumed to know the current ones.
        """
        return news.compare_with_known(self.state.findings.get(recipient, nightly_run.findings), nightly_run)


def _test_channels(config: NightlyConfig) -> dict[str, str]:
    settings, tests = config.inventory.nightly, dict[str, Callable[[], object]]()
    if name := settings.notifications:
        title = (
            f"Test message from the {config.schedule or 'nightly'} runs of {config.inventory.cluster.name}"
        )
        tests["notifications"] = lambda: notifications.send(
            config.read_credential(name), title, "Nothing is wrong."
        )
    if tracker := settings.issues:
        tests["issues"] = lambda: issues.check_access(tracker, config.read_credential(tracker.credential))
    if bucket_config := settings.bucket:
        tests["bucket"] = lambda: bucket.upload_test_object(config, bucket_config)
    results = {channel: _get_channel_result(channel, send) for channel, send in tests.items()}
    if feature_monitors.select_monitors(config.inventory, config.schedule):
        tested: list[bool] = []
        result = _get_channel_result(
            "features", lambda: tested.append(feature_monitors.send_test_pings(config))
        )
        results["features"] = result if all(tested) else feature_monitors.NOT_TRIED
    return results


def _all_work(results: Mapping[str, str]) -> bool:
    return set(results.values()) <= {CHANNEL_OK, feature_monitors.NOT_TRIED}


def _get_channel_result(channel: str, send: Callable[[], object]) -> str:
    return next(try_channel(channel, send), CHANNEL_OK)


def _check_writable(folder: Path) -> None:
    tempfile.TemporaryFile(dir=folder).close()
