"""Sends the result of ``clusterspec verify`` to the notification channels configured for nightly runs.

The nightly heartbeat and metrics are not updated, because that would hide that the nightly runs have stopped.
"""

from collections.abc import Callable, Iterator

import apprise

from clusterspec.core.text import wrap_in_code_fence
from clusterspec.nightly import issues, messages, notifications
from clusterspec.nightly.delivery import try_channel
from clusterspec.reports.record.model import Cause
from clusterspec.reports.text import console
from clusterspec.target.inventory import Issues, ParsedInventory
from clusterspec.target.secret import Secret
from clusterspec.verify.verdicts.verdict import Verification

_BODY_BYTES = 60_000
_KINDS = {"red": apprise.NotifyType.FAILURE, "green": apprise.NotifyType.SUCCESS}


def send_result(
    inventory: ParsedInventory, verification: Verification, body: str, key: Callable[[str], Secret]
) -> Iterator[str]:
    """Send a notification, open a tracker issue for each new problem, and close the issues of resolved ones.

    A passing ("green") result is sent only if it resolved a problem. Yields an error message for each channel that
    fails.

    `key` reads a secret from ``[credentials]`` by name.
    """
    settings, title = inventory.nightly, f"{verification.place}: {verification.summary}"
    if (name := settings.notifications) and (verification.colour != "green" or verification.mended):
        kind = _KINDS.get(verification.colour, apprise.NotifyType.WARNING)
        yield from try_channel("notifications", lambda: notifications.send(key(name), title, body, kind))
    if tracker := settings.issues:
        cluster = inventory.cluster.name
        yield from try_channel(
            "issues", lambda: _update_issues(tracker, key(tracker.credential), cluster, verification)
        )


def _update_issues(tracker: Issues, token: Secret, cluster: str, verification: Verification) -> None:
    def format_title(cause: Cause) -> str:
        return messages.escape_mentions(f"{cluster}: {cause.object}: {cause.reason}")

    # Without a baseline, no finding is known to be new, and there may be very many.
    for entry in verification.problems if verification.compared_with else ():
        if entry.cause.object:
            body = "\n".join((verification.place, *console.format_problem(entry)))
            # Use the cause as it is saved in the run, so that a later verification can close the issue.
            cause = (entry.root and entry.root.cause) or entry.cause
            issues.ensure_open_issue(
                tracker,
                token,
                format_title(cause),
                wrap_in_code_fence(messages.truncate_message(body, _BODY_BYTES)),
            )
    if verification.mended:
        comment = wrap_in_code_fence(f"Resolved: {verification.place}")
        issues.close(tracker, token, [format_title(cause) for cause in verification.mended], comment)
