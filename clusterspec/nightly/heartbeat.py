"""Reports each nightly run to a monitor (Healthchecks, Gatus or Uptime Kuma) that alerts if it receives nothing.

Throughout this module, `key` is the monitor's credential, and `well` is true to report a success and false to report
a failure.
The protocols follow Healthchecks' ``hc/api/views.py`` and pinging API manual, ``api/external_endpoint.go`` of
Gatus 5, and ``server/routers/api-router.js`` of Uptime Kuma 1.23 and 2.
"""

import math
import re
import uuid
from collections.abc import Mapping
from http import HTTPStatus
from urllib.parse import parse_qsl, quote_plus

from clusterspec.core.jsonobjects import parse_json_object
from clusterspec.nightly import messages
from clusterspec.nightly.delivery import (
    Busy,
    NotDelivered,
    Rejected,
    request_once,
    request_with_retries,
    run_with_retries,
)
from clusterspec.nightly.outcome import NightlyRun, Outcome
from clusterspec.target.inventory import Heartbeat
from clusterspec.target.secret import Secret

_MAX_PING_BYTES = 10_000
"""The number of body bytes that a self-hosted Healthchecks stores by default."""
_MAX_GATUS_ERROR_BYTES = 3_000
"""Gatus takes the error from the query string, and limits request headers to 8 KiB (4 KiB if configured)."""
_MAX_KUMA_MESSAGE_BYTES = 1_500
"""Uptime Kuma takes the message from the query string too, and shows it in a table cell."""
_ACCEPTED_PING_RESPONSES = frozenset({(200, "OK"), (201, "Created")})
_HOUR = 3600
_SHORT_GRACE_MINUTES = 30
"""The grace time in minutes for frequent runs. They are short, but wait for timeouts on a broken cluster."""
_WRONG_SERVER_MESSAGE = "the response is not from Healthchecks: check its url in the inventory"


def report_start(heartbeat: Heartbeat, key: Secret, started: float) -> None:
    """Report that a run has started, so that Healthchecks also raises an alarm if it does not end.

    The other monitors have no such message. Raises ``NotDelivered``.
    """
    if heartbeat.kind == "healthchecks":
        _ping_healthchecks(heartbeat, key, "start", query=_build_run_query(heartbeat, started))


def report_outcome(
    heartbeat: Heartbeat,
    key: Secret,
    nightly_run: NightlyRun,
    problems: tuple[str, ...] = (),
    *,
    well: bool | None = None,
) -> None:
    """Report a run's outcome, including the ``problems`` of other channels, which also need attention.

    ``well`` overrides whether a success is reported. Raises ``NotDelivered``.
    """
    well = is_successful(nightly_run, problems) if well is None else well
    if heartbeat.kind == "healthchecks":
        message = _format_message(nightly_run, problems, _MAX_PING_BYTES, messages.count_bytes)
        _ping_healthchecks(
            heartbeat, key, "" if well else "fail", message, _build_run_query(heartbeat, nightly_run.started)
        )
        return
    seconds = max(nightly_run.finished - nightly_run.started, 0.0)
    limit, send = (
        (_MAX_GATUS_ERROR_BYTES, _post_to_gatus)
        if heartbeat.kind == "gatus"
        else (_MAX_KUMA_MESSAGE_BYTES, _push_to_kuma)
    )
    message = _format_message(nightly_run, problems, limit, lambda message: len(quote_plus(message)))
    send(heartbeat, key, message, seconds, is_success=well)


def is_successful(nightly_run: NightlyRun, problems: tuple[str, ...]) -> bool:
    """Whether the run is green and all other channels worked."""
    return nightly_run.outcome is Outcome.GREEN and not problems


def send_initial_result(heartbeat: Heartbeat, key: Secret, message: str, *, well: bool = True) -> None:
    """Send an initial result, because Healthchecks monitors a new check only after its first ping.

    Raises ``NotDelivered``.
    """
    if heartbeat.kind == "healthchecks":
        _ping_healthchecks(heartbeat, key, "" if well else "fail", message)
    else:
        send = _post_to_gatus if heartbeat.kind == "gatus" else _push_to_kuma
        send(heartbeat, key, message, 0.0, is_success=well)


def send_test_ping(heartbeat: Heartbeat, key: Secret) -> bool:
    """Send a test message that does not change the monitor's state, and return whether one was sent.

    Nothing is sent to Gatus or Uptime Kuma, which count every message as a result. Raises ``NotDelivered``.
    """
    if heartbeat.kind == "healthchecks":
        _ping_healthchecks(heartbeat, key, "log", "A test of clusterspec.")
        return True
    if heartbeat.kind == "uptime-kuma":
        _read_push_token(heartbeat, key)
    return False


def recommend_settings(heartbeat: Heartbeat, deadline: float, every: int | None = None) -> str:
    """Recommend monitor settings that alert on the first failed run, but not on a slow one.

    ``every`` is the interval between runs in minutes, if they are not daily.
    """
    # One more hour for the random delay of the timer, and for a run to restore what it broke.
    hours = math.ceil(deadline / _HOUR) + 1
    period, grace, interval = "1 day", f"{hours} hours", f"{24 + hours}h"
    if every:
        period, grace, interval = (
            f"{every} minutes",
            f"{_SHORT_GRACE_MINUTES} minutes",
            f"{every + _SHORT_GRACE_MINUTES}m",
        )
    if heartbeat.kind == "healthchecks":
        return f"In Healthchecks, set the period to {period} and the grace time to {grace}."
    if heartbeat.kind == "uptime-kuma":
        seconds = (every + _SHORT_GRACE_MINUTES) * 60 if every else (24 + hours) * _HOUR
        return f"In Uptime Kuma, set the heartbeat interval to {seconds} seconds and the retries to 0."
    return (
        f"In Gatus, set heartbeat.interval to {interval}, "
        "and failure-threshold and success-threshold of its alerts to 1."
    )


def _format_message(
    nightly_run: NightlyRun, problems: tuple[str, ...], limit: int, size: messages.SizeFunction
) -> str:
    """Format a message that is safe to forward to chats. Always include the other channels' problems."""
    problem_lines = "".join(f"\n- {problem}" for problem in problems)
    suffix = messages.truncate_message(messages.escape_mentions(problem_lines), limit // 2, size)
    return (
        messages.truncate_message(
            messages.escape_mentions(nightly_run.text, nightly_run.link), limit - size(suffix), size
        )
        + suffix
    )


def _ping_healthchecks(
    heartbeat: Heartbeat,
    key: Secret,
    event: str,
    message: str | None = None,
    query: Mapping[str, str] | None = None,
) -> None:
    # After a query such as ?create=1, the event would be ignored, and a failure would count as a success.
    check, _, url_query = _strip_address(heartbeat, key).partition("#")[0].partition("?")
    url = "/".join(filter(None, [heartbeat.url.rstrip("/"), check.strip("/"), event]))
    query = {**dict(parse_qsl(url_query)), **(query or {})}
    not_found_message = f"Healthchecks does not know the check in {key.name}: it was not found"

    def attempt() -> None:
        try:
            response = request_once("POST", url, query=query, text=message)
        except Rejected as rejected:
            if rejected.status != HTTPStatus.NOT_FOUND:
                raise
            # For a URL that is not a ping URL, Healthchecks returns an HTML page.
            raise NotDelivered(
                f"{not_found_message if rejected.body == b'not found' else _WRONG_SERVER_MESSAGE} (404)"
            ) from None
        body = response.content.decode(errors="replace").strip()
        # hc-ping.com answers 200 to a ping by UUID that it has not recorded.
        if body == "OK (rate limited)":
            raise Busy("Healthchecks dropped the ping: it is rate limited")
        if body == "OK (not found)":
            raise NotDelivered(not_found_message)
        if (response.status_code, body) not in _ACCEPTED_PING_RESPONSES:
            raise NotDelivered(_WRONG_SERVER_MESSAGE)

    run_with_retries(attempt)


def _post_to_gatus(
    heartbeat: Heartbeat, key: Secret, error: str, seconds: float, *, is_success: bool
) -> None:
    query = {
        "success": str(is_success).lower(),
        "duration": f"{seconds * 1000:.0f}ms",
        **({} if is_success else {"error": error}),
    }
    headers = {"Authorization": f"Bearer {key.reveal().strip()}"}
    response = request_with_retries("POST", heartbeat.url, headers=headers, query=query)
    if (response.status_code, response.content) != (200, b""):
        raise NotDelivered("the response is not from Gatus: check its url in the inventory")


def _push_to_kuma(
    heartbeat: Heartbeat, key: Secret, message: str, seconds: float, *, is_success: bool
) -> None:
    url = f"{heartbeat.url.rstrip('/')}/api/push/{_read_push_token(heartbeat, key)}"
    query = {"status": "up" if is_success else "down", "msg": message, "ping": f"{seconds * 1000:.0f}"}
    wrong_server_message = "the response is not from Uptime Kuma: check its url in the inventory"
    try:
        response = request_with_retries("GET", url, query=query)  # version 1 accepts no other method
    except Rejected as rejected:
        if rejected.status != HTTPStatus.NOT_FOUND:
            raise
        is_kuma = (parse_json_object(rejected.body) or {}).get("ok") is False
        unknown_message = f"Uptime Kuma has no active monitor with the token in {key.name}"
        raise NotDelivered(f"{unknown_message if is_kuma else wrong_server_message} (404)") from None
    # Uptime Kuma serves its dashboard with the status 200 at every other path.
    if (parse_json_object(response.content) or {}).get("ok") is not True:
        raise NotDelivered(wrong_server_message)


def _read_push_token(heartbeat: Heartbeat, key: Secret) -> str:
    """Return Uptime Kuma's token. The push URL that it displays ends in ``?status=up``, which must not be sent."""
    token = _strip_address(heartbeat, key).removeprefix("api/push/").partition("?")[0]
    if not re.fullmatch(r"[\w-]+", token, re.ASCII):
        raise NotDelivered(f"{key.name} holds neither a push token nor a push URL")
    return token


def _strip_address(heartbeat: Heartbeat, key: Secret) -> str:
    """Return a credential without the monitor's address, in case it holds the whole push URL."""
    value = key.reveal().strip().removeprefix(f"{heartbeat.url.rstrip('/')}/")
    if "://" in value:
        raise NotDelivered(f"the push URL in {key.name} does not begin with {heartbeat.url}")
    return value


def _build_run_query(heartbeat: Heartbeat, started: float) -> dict[str, str]:
    """Return the run id (a UUID) by which Healthchecks matches the end of a run to its start."""
    return {"rid": str(uuid.uuid5(uuid.NAMESPACE_URL, f"{heartbeat.url} {started}"))}
