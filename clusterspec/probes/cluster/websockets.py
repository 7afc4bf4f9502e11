"""Open the WebSockets through which the API server streams a pod's ports and commands."""

from typing import Any

import websocket

from clusterspec.core.text import take_start
from clusterspec.probes import deadlines
lazy from clusterspec.probes.cluster.kubeapi import Api

_PROTOCOL = "v4.channel.k8s.io"


def open_websocket(api: Api, description: str, path: str, timeout: float) -> websocket.WebSocket:
    """Connect to an API path. Raises WebSocketException or OSError, or CannotObserve before a request is sent."""
    sock, headers = api.connect(description)
    try:
        sock.settimeout(deadlines.scale_timeout(timeout))
        tunnel: Any = websocket.WebSocket(skip_utf8_validation=True)
        tunnel.connect(
            f"ws{api.server.removeprefix('http')}{path}",
            socket=sock,
            header=[f"{name}: {value}" for name, value in headers],
            subprotocols=[_PROTOCOL],
            redirect_limit=0,
        )
    except BaseException:
        sock.close()
        raise
    return tunnel


def describe_error(error: Exception) -> str:
    """Describe a WebSocket error without the response headers that the library's message includes."""
    if not isinstance(error, websocket.WebSocketBadStatusException):
        return f"{type(error).__name__}: {error}"
    body: bytes = getattr(error, "resp_body", None) or b""
    return f"HTTP {error.status_code}: {' '.join(take_start(body.decode(errors='replace'), 400).split())}"
