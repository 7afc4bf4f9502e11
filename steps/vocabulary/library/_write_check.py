"""Fails a scenario in which the application has refused a write, although every step has passed."""

from __future__ import annotations

import time
from typing import TYPE_CHECKING

from clusterspec.findings.finding import Finding
from clusterspec.findings.ref import Ref
from clusterspec.findings.rule import Rule
from clusterspec.probes import deadlines
from clusterspec.probes.browser import _interactions
from clusterspec.probes.browser.session import host_of, strip_query
from clusterspec.redaction import _excerpts
from clusterspec.steps.vocabulary.library.polling import Evaluation
from clusterspec.steps.vocabulary.record import no_findings

if TYPE_CHECKING:
    from collections.abc import Sequence

    from clusterspec.probes.browser._writes import Write, WritePattern
    from clusterspec.probes.browser.screens import Window

WRITE_FAILED = Rule(
    "WriteFailed",
    summary="A request with which a page saves a change has failed, and was not repeated successfully.",
    remediation="Read the application's log at the time of the request.",
)
_MAX_RETRY_SECONDS = 15.0


def list_failed_writes(window: Window, allowed: Sequence[WritePattern]) -> tuple[list[Write], list[Write]]:
    """Return the failed writes that count and those that are only warnings, unless the scenario allows them."""
    problems, warnings = (
        [write for write in writes if not any(pattern.matches(write) for pattern in allowed)]
        for writes in window.activity.classify_failed_writes()
    )
    return problems, warnings


def forget_allowed_failure(window: Window, allowed: Sequence[WritePattern]) -> None:
    """Keep a write that the scenario allows to fail from marking the page as incomplete."""
    for write in window.activity.writes.writes if window.failed_script_request else ():
        if strip_query(write.url) == window.failed_script_request and any(
            each.matches(write) for each in allowed
        ):
            window.failed_script_request = ""


def wait_for_delayed_write(window: Window) -> None:
    """Let the page send the last change. Many pages show a change at once, and send it after a delay."""
    activity = window.activity
    quiet_at = activity.acted_at + deadlines.scale_timeout(_interactions.QUIET_SECONDS)
    _interactions.wait_briefly(window, lambda: time.time() >= quiet_at or not activity.may_send_more)


def wait_for_failed_write(window: Window, allowed: Sequence[WritePattern], seconds: float) -> Write | None:
    """Let the page finish saving, and return a write that it does not repeat successfully within `seconds`."""
    activity, seconds = window.activity, min(seconds, _MAX_RETRY_SECONDS)
    wait_for_delayed_write(window)
    _interactions.wait_briefly(
        window, lambda: not (activity.is_sending or list_failed_writes(window, allowed)[0]), seconds
    )
    problems, warnings = list_failed_writes(window, allowed)
    for write in warnings[-1:]:
        message = f"a request fails even before any action: {write.describe()}"
        no_findings([Finding.of(WRITE_FAILED, Ref("Host", "", host_of(write.url)), message, level="warning")])
    return max(problems, key=lambda write: (bool(write.texts), write.started_at), default=None)


def describe_failure(write: Write) -> Evaluation:
    """Quote a failed write, and the step that would allow it."""
    path = _excerpts.hide_possible_secrets(write.path, "*")
    advice = f'if that is intended, add `a write to "{path}" may fail`'
    return Evaluation(is_met=False, description=f"{write.describe()}; {advice}")
