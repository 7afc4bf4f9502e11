"""Reports each night to an endpoint that raises an alarm if it receives nothing.

Sources: Healthchecks' documentation of its pinging API; the handler of external endpoints in Gatus 5.
"""

from __future__ import annotations

import uuid

from clusterspec.inventory import Heartbeat
from clusterspec.nightly.outcome import Night, Outcome
from clusterspec.nightly.sending import request
from clusterspec.provisioning.secret import Secret


def begin(heartbeat: Heartbeat, key: Secret, started: float) -> None:
    """Report that a night has begun, so that Healthchecks also raises an alarm if it does not end.

    Gatus has no such message. Raises ``NotDelivered``.
    """
    if heartbeat.kind == "healthchecks":
        request("POST", _check(heartbeat, key, "start"), query=_run(heartbeat, started))


def end(heartbeat: Heartbeat, key: Secret, night: Night, problems: tuple[str, ...] = ()) -> None:
    """Report the outcome. problems: of the other channels, which then need attention as well.

    Raises ``NotDelivered``.
    """
    well = night.outcome is Outcome.GREEN and not problems
    if heartbeat.kind == "healthchecks":
        said = "\n".join([night.text, *(f"- {each}" for each in problems)])
        url = _check(heartbeat, key, *([] if well else ["fail"]))
        request("POST", url, query=_run(heartbeat, night.started), text=said)
    else:
        query = {"success": str(well).lower(), "duration": f"{max(night.finished - night.started, 0.0):.0f}s"}
        said = night.text if night.outcome is not Outcome.GREEN else "\n".join(problems)
        request(
            "POST",
            heartbeat.url,
            headers={"Authorization": f"Bearer {key.reveal()}"},
            query=query,
            json={} if well else {"error": said},
        )


def test(heartbeat: Heartbeat, key: Secret) -> bool:
    """Send a message that changes nothing; returns whether there is one. Gatus counts every message as a result.

    Raises ``NotDelivered``.
    """
    if heartbeat.kind == "healthchecks":
        request("POST", _check(heartbeat, key, "log"), text="A test of clusterspec.")
        return True
    return False


def _check(heartbeat: Heartbeat, key: Secret, *event: str) -> str:
    return "/".join([heartbeat.url.rstrip("/"), key.reveal().strip("/"), *event])


def _run(heartbeat: Heartbeat, started: float) -> dict[str, str]:
    """Healthchecks matches the end of a run with its beginning by a UUID."""
    return {"rid": str(uuid.uuid5(uuid.NAMESPACE_URL, f"{heartbeat.url} {started}"))}
