"""Send requests directly to an application's ready pod, bypassing the proxy.

The website checks compare the pod's response with the proxy's to find out which of the two causes a failure.
"""

from collections.abc import Callable, Mapping
from dataclasses import dataclass, replace
from http import HTTPStatus

from clusterspec.check.health import Ref, Snapshot
from clusterspec.check.health.causes.graph import iter_ready_endpoints
from clusterspec.check.health.ingress.hosts import Path
from clusterspec.check.health.network.services import Service
from clusterspec.check.websites.visitor import WebsiteClient
from clusterspec.probes.outcomes import CannotObserve, NetworkFailure
from clusterspec.probes.web import exchange
from clusterspec.probes.web.exchange import Endpoint
from clusterspec.probes.web.http import Response

POD_NOT_COMPARED = (
    "the response could not be compared with a direct response from the pod, which needs port-forward "
    "permission"
)


@dataclass(frozen=True, slots=True)
class BackendPod:
    """A ready pod that serves one path of an Ingress or route.

    Attributes:
        endpoint: The connection details of the pod's port, which is reached by port forwarding.
        headers: The headers that a proxy would add to each request.
        front: The pod's response to the first request, which was for the route's own path.

    """

    ref: Ref
    service: Ref
    endpoint: Endpoint
    headers: Mapping[str, str]
    front: Response | NetworkFailure

    def ask(self, path: str, headers: Mapping[str, str] | None = None) -> Response | None:
        """Send a GET to the pod; return None if there is no response."""
        return self.attempt(
            lambda: exchange.send_request(self.endpoint, path, {**self.headers, **(headers or {})})
        )

    @staticmethod
    def attempt(request: Callable[[], Response | NetworkFailure]) -> Response | None:
        """Return the response to a request to a pod; None if there is none."""
        try:
            response = request()
        except CannotObserve:
            return None
        return response if isinstance(response, Response) else None

    def __str__(self) -> str:
        return f"{self.ref} at port {self.endpoint.port}"


def probe_backend_pod(
    snapshot: Snapshot, visitor: WebsiteClient, front: Endpoint, path: Path
) -> BackendPod | None:
    """Request a path from one of its backend pods. Return None if none is ready or access is denied.

    `front` is the proxy's endpoint. Its hostname and scheme are passed to the pod in the request headers.
    """
    ready = (
        (pod, backend.service, port)
        for backend in path.backends
        for pod, _, port in iter_ready_endpoints(Service(snapshot, backend.service), backend.port)
    )
    if visitor.in_pod is None or (first := next(ready, None)) is None:
        return None
    pod, service, port = first
    scheme = "https" if front.tls else "http"
    headers = {"Host": front.authority, "X-Forwarded-Host": front.authority, "X-Forwarded-Proto": scheme}
    endpoint = Endpoint(visitor.in_pod(pod), front.name, "127.0.0.1", port, tls=False)
    try:
        response = exchange.send_request(endpoint, path.sample, headers)
        # A TLS server closes a plain HTTP connection, or returns 400.
        if not isinstance(response, Response) or response.status == HTTPStatus.BAD_REQUEST:
            secure = replace(endpoint, tls=True)
            if isinstance(tls_response := exchange.send_request(secure, path.sample, headers), Response):
                endpoint, response = secure, tls_response
    except CannotObserve:
        return None
    return BackendPod(pod, service, endpoint, headers, response)
