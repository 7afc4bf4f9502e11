"""Requests to JSON APIs over HTTP."""

import json
from collections.abc import Mapping
from pathlib import Path
from typing import Any

from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.vantage import Vantage
from clusterspec.probes.web import http
from clusterspec.probes.web.http import Response


def request_json(
    vantage: Vantage,
    method: str,
    url: str,
    body: object,
    headers: Mapping[str, str],
    *,
    roots: Path | None = None,
    timeout: float,
) -> tuple[int, Any]:
    """Send a request, and return the status and the JSON body (None if the response is not JSON).

    `body` is sent as JSON unless it is None. `timeout` is in seconds. Raises CannotObserve if there is no response.
    """
    reply = http.request(
        vantage,
        method,
        url,
        verify=roots,
        headers={"Content-Type": "application/json", **headers},
        body=None if body is None else json.dumps(body).encode(),
        timeout=timeout,
    )
    if not isinstance(reply, Response):
        raise CannotObserve(f"{method} {url}", vantage.name, str(reply))
    try:
        return reply.status, reply.json() if reply.body else None
    except ValueError:
        return reply.status, None
