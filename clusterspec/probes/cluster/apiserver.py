"""Check whether a Kubernetes API server is ready, and whether it accepts writes."""

import time
import uuid
from dataclasses import dataclass, field
from functools import partial
from pathlib import Path

from clusterspec.core.json_limits import load_json
from clusterspec.core.text import take_start
from clusterspec.probes.cluster.kubeapi import Api, format_api_error
from clusterspec.probes.outcomes import CannotObserve, Malformed, NetworkFailure, Truncated
from clusterspec.probes.vantage import Vantage

_OK = 200
_READY_BODY = "ok"
"""The expected body of /readyz. The status is not enough, because a proxy's page may also return 200."""
_DENIED = (401, 403)
_ANNOTATION = "clusterspec/last-write"
_GRACE_SECONDS = 3.0
"""Extra seconds to wait for a busy server's error response before reporting a timeout."""
_MAX_WRITE_ATTEMPTS = 3
"""The maximum number of attempts if the server aborts a write. At the time limit, the request's handler and the
timeout filter race; if the handler has begun its 504, the filter aborts the connection (k8s.io/apiserver,
pkg/server/filters/timeout.go). That is neither a refusal nor a success."""


@dataclass(frozen=True, slots=True)
class HttpStatus:
    """The HTTP status and text of an API server's response."""

    status: int
    text: str = field(default="", compare=False)

    def __str__(self) -> str:
        return "ready" if self.status == _OK else f"HTTP {self.status}: {self.text}"


@dataclass(frozen=True, slots=True)
class ApiHealth:
    """The result of a request to /readyz. `answering` is true if the API server reported that it is ready."""

    answering: bool
    outcome: HttpStatus | NetworkFailure
    seconds: float = field(default=0.0, compare=False)

    def __str__(self) -> str:
        return (
            f"the API answers ({self.outcome})"
            if self.answering
            else f"the API does not answer: {self.outcome}"
        )


@dataclass(frozen=True, slots=True)
class Written:
    """A write was accepted. `seconds` is how long it took."""

    seconds: float = field(default=0.0, compare=False)

    def __str__(self) -> str:
        return f"written in {self.seconds * 1000:.0f} ms"


@dataclass(frozen=True, slots=True)
class WriteRefused:
    """The API server rejected a write. The status is 500 or 504 if etcd has no quorum."""

    status: int
    reason: str = field(default="", compare=False)

    def __str__(self) -> str:
        return f"write refused: {self.reason}"


def api_health(
    vantage: Vantage, kubeconfig: Path, address: str | None = None, timeout: float = 5.0
) -> ApiHealth:
    """Request /readyz from an API server. This takes at most about twice `timeout`.

    Ready means that this server reaches its etcd member, not that it accepts writes (see `can_write`).

    `address` is "HOST" or "HOST:PORT", or None for the kubeconfig's server. `timeout` is the time in seconds to
    connect, and again to wait for the response.

    Raises:
        CannotObserve: the kubeconfig or `vantage` is unavailable. API failures are returned, not raised.

    """
    api = Api(kubeconfig, vantage, address=address, timeout=timeout)
    started_at = time.monotonic()
    reply = api.request("GET", "/readyz", what=f"the API at {api.server}")
    seconds = time.monotonic() - started_at
    if isinstance(reply, NetworkFailure):
        return ApiHealth(answering=False, outcome=reply, seconds=seconds)
    text = (
        format_api_error(reply)
        if reply.status in _DENIED
        else " ".join(reply.data.decode(errors="replace").split())
    )
    if reply.status == _OK and text != _READY_BODY:
        return ApiHealth(
            answering=False,
            outcome=Malformed(f"not a Kubernetes API response: {take_start(text, 100)!r}"),
            seconds=seconds,
        )
    return ApiHealth(reply.status == _OK, HttpStatus(reply.status, text), seconds)


def can_write(
    vantage: Vantage,
    kubeconfig: Path,
    address: str | None = None,
    *,
    namespace: str,
    name: str,
    timeout: float = 10.0,
) -> Written | WriteRefused | NetworkFailure:
    """Write an annotation with a new value to a Lease, and check that the response contains the value.

    This is the only probe that changes an object. Only a write shows that etcd has a quorum: /readyz may answer from
    a server's memory, and a dry run does not reach etcd.

    `kubeconfig` must have permission to patch the Lease `namespace`/`name`. `address` is as for `api_health`. `timeout`
    is the server's time limit in seconds; each of up to three tries takes at most 8 s more.

    Raises:
        CannotObserve: the Lease is missing, permission is denied, or the kubeconfig or `vantage` is unavailable.

    """
    api = Api(kubeconfig, vantage, address=address, timeout=timeout + _GRACE_SECONDS)
    nonce = uuid.uuid4().hex
    description = f"whether the API at {api.server} can write"
    lease = f"/apis/coordination.k8s.io/v1/namespaces/{namespace}/leases/{name}"
    path = f"{lease}?timeout={max(1, int(timeout) - 1)}s"
    body = {"metadata": {"annotations": {_ANNOTATION: nonce}}}
    started_at = time.monotonic()
    send = partial(
        api.request, "PATCH", path, what=description, body=body, kind="application/merge-patch+json"
    )
    reply = send()
    for _ in range(_MAX_WRITE_ATTEMPTS - 1):
        if isinstance(reply, Truncated):
            reply = send()
    if isinstance(reply, NetworkFailure):
        return reply
    if reply.status in (*_DENIED, 404):
        raise CannotObserve(description, vantage.name, format_api_error(reply))
    if reply.status != _OK:
        return WriteRefused(reply.status, format_api_error(reply))
    try:
        echoed = load_json(reply.data)["metadata"]["annotations"][_ANNOTATION]
    except ValueError, KeyError, TypeError:
        echoed = None
    if echoed != nonce:
        return WriteRefused(reply.status, "the response does not contain the written value")
    return Written(time.monotonic() - started_at)
