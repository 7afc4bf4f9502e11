"""Creates and deletes Kubernetes objects, with labels that identify the run that owns them.

The `what` parameter describes the request in error messages.
"""

from collections.abc import Mapping
from typing import Any

from urllib3 import BaseHTTPResponse

from clusterspec.probes.cluster.kubeapi import RUN_ID_LABEL, Api, format_api_error
from clusterspec.probes.outcomes import CannotObserve, NetworkFailure
from clusterspec.target.resources.run import RunIdentity

MANAGER = "clusterspec"
_MANAGED_BY = "app.kubernetes.io/managed-by"
SELECTOR = f"{_MANAGED_BY}={MANAGER},{RUN_ID_LABEL}"
"""The label selector for objects that test runs created.

It requires the run label, because the platform's own objects may have the same managed-by label.
"""
JSON_CONTENT_TYPE = "application/json"
_NOT_FOUND = 404
_DENIALS = (401, 403)
_OK = range(200, 300)
_SERVER_ERRORS = range(500, 600)
"""Temporary errors, such as the timeout of a webhook."""


class Denied(CannotObserve):
    """The request was denied for lack of permission, so retrying will not help."""


def make_run_labels(run: RunIdentity) -> dict[str, str]:
    """Return the labels of a run's objects."""
    return {_MANAGED_BY: MANAGER, RUN_ID_LABEL: run.id}


def send_request(
    api: Api,
    method: str,
    path: str,
    what: str,
    body: Mapping[str, Any] | None,
    content: str = JSON_CONTENT_TYPE,
) -> BaseHTTPResponse:
    """Send a request, and return the response. Raises CannotObserve for a network failure or a server error."""
    reply = api.request(method, path, what=what, body=body, kind=content)
    if isinstance(reply, NetworkFailure):
        raise CannotObserve(what, api.vantage.name, str(reply))
    if reply.status in _SERVER_ERRORS:
        raise CannotObserve(what, api.vantage.name, format_api_error(reply))
    return reply


def require_success(api: Api, reply: BaseHTTPResponse, what: str, *allowed_statuses: int) -> None:
    """Raise CannotObserve or ``Denied`` unless the response is a success or has one of the allowed statuses."""
    if reply.status not in {*_OK, *allowed_statuses}:
        error_type = Denied if reply.status in _DENIALS else CannotObserve
        raise error_type(what, api.vantage.name, format_api_error(reply))


def send(
    api: Api, method: str, path: str, what: str, body: Mapping[str, Any], *allowed_statuses: int
) -> None:
    """Send a request that must succeed or return one of the allowed statuses. Raises CannotObserve."""
    require_success(api, send_request(api, method, path, what, body), what, *allowed_statuses)


def apply(api: Api, path: str, what: str, document: Mapping[str, Any]) -> None:
    """Create or change an object. Raises CannotObserve."""
    content = "application/apply-patch+yaml"
    reply = send_request(api, "PATCH", f"{path}?fieldManager={MANAGER}&force=true", what, document, content)
    require_success(api, reply, what)


def delete(api: Api, path: str, what: str) -> None:
    """Delete an object and its dependents, in the background. A missing one is ignored. Raises CannotObserve."""
    send(api, "DELETE", path, what, {"propagationPolicy": "Background"}, _NOT_FOUND)
