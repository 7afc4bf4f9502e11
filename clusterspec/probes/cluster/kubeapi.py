"""A Kubernetes API client that uses the credentials of a kubeconfig and returns plain JSON.

A failed read raises CannotObserve, and the `what` argument of each method describes the requested data for that
error, as in "the nodes". The official client makes the connections. Its models are not used, because they reject
invalid objects, which the checks must be able to see. Its dynamic client is not used either, because it would add
discovery requests to every connection.
"""

from __future__ import annotations

import contextlib
import copy
import json
import time
from functools import partial
from http import HTTPStatus
from pathlib import Path
from typing import Any
from urllib.parse import urlencode
lazy import socket
lazy from collections.abc import Mapping

import urllib3

from clusterspec.core.jsonobjects import (
    JsonObject,
    format_json_excerpt,
    get_list,
    get_mapping,
    parse_json_object,
)
from clusterspec.core.redaction.excerpts import redact_and_truncate
from clusterspec.probes import deadlines, sent
from clusterspec.probes.cluster import kubeconfig as kubeconfigs
from clusterspec.probes.cluster import labs, request_timeout, rights
from clusterspec.probes.cluster.kubefiles import Unusable
from clusterspec.probes.network import pools
from clusterspec.probes.network.pools import ConnectionReuse
from clusterspec.probes.network.time_limit import TimeLimitedVantage
from clusterspec.probes.outcomes import CannotObserve, NetworkFailure, Reset, TimedOut, Truncated, classify
from clusterspec.probes.waiting import pause
from clusterspec.probes.web.bodies import LimitExceeded, parse_json
lazy from clusterspec.probes.cluster import kubeauth, kubeclient
lazy from clusterspec.probes.cluster.list_cache import ListCache
lazy from clusterspec.probes.vantage import Vantage

PAGE_SIZE = 500
"""Objects per page of a list."""
TEST_OBJECTS_SELECTOR, NON_TEST_SELECTOR = (
    "app.kubernetes.io/managed-by=clusterspec",
    "app.kubernetes.io/managed-by!=clusterspec",
)
"""Label selectors for the temporary objects that scenarios create, and for all other objects."""
RUN_ID_LABEL = "clusterspec/run"
"""The label with the ID of the run whose scenario has created an object."""
_MAX_PAGES = 200
_MAX_LIST_RESTARTS = 2
_PLUGIN_WAIT_SECONDS = 30.0
"""The default time to wait for a credential plugin."""
_RETRIES = 10
"""The maximum number of retries after a Retry-After response, as in client-go."""
_API = "the Kubernetes API"
_OK = range(200, 300)
_METADATA_MEDIA_TYPE = "application/json;as=PartialObjectMetadataList;g=meta.k8s.io;v=v1"
_STATUS_DESCRIPTIONS = {401: "not authenticated", 403: "forbidden", 404: "not found"}


class Api:
    """A Kubernetes API with one set of credentials, from a vantage point.

    Each request opens a new connection, because an idle one may lead to a server that is down. Only within
    ``with api.burst:``, for example when listing every kind, do requests share connections.

    The attribute `client` is the official client, which also connects from `vantage`.
    """

    burst = ConnectionReuse()  # the default for subclasses that open no connections
    _cache: ListCache | None = None
    _limits: request_timeout.Limits | None = None

    def __init__(
        self,
        kubeconfig: Path,
        vantage: Vantage,
        *,
        address: str | None = None,
        timeout: float | None = None,
        recorded: bool = True,
    ) -> None:
        """Read the kubeconfig.

        Args:
            kubeconfig: the file whose current context is used. Pass `Kubeconfig.path` to keep one context for a run.
            vantage: the machine or network namespace to connect from.
            address: "HOST" or "HOST:PORT" instead of the kubeconfig's server.
            timeout: the read timeout in seconds. By default `--request-timeout` applies (see `request_timeout`).
            recorded: whether to record the permissions that these requests need (see `probes.cluster.rights`).

        Raises:
            CannotObserve: the kubeconfig does not exist, is invalid, or yields no credential.
            OutsideTheLab: the kubeconfig belongs to a lab, but `vantage` is outside its network.

        """
        self.vantage = vantage
        try:
            self._limits = request_timeout.resolve_limits(timeout)
        except ValueError as error:
            raise CannotObserve(_API, vantage.name, f"{request_timeout.ENV_VARIABLE}: {error}") from None
        self._plugin_wait_seconds = self._limits.total if timeout and self._limits else _PLUGIN_WAIT_SECONDS
        self._recorded = recorded
        self.burst = ConnectionReuse()
        try:
            self._access = kubeconfigs.load_context(kubeconfig)
            labs.Guard(self._access).admit(vantage)
            self.client = kubeclient.create_client(self._access, vantage, address, reuse=self.burst)
        except Unusable as error:
            raise CannotObserve(_API, vantage.name, str(error)) from None
        except kubeauth.NoCredential as error:
            raise CannotObserve(_API, vantage.name, f"kubeconfig {self._access}: {error}") from None
        except (AttributeError, OSError, TypeError, ValueError) as error:
            # These may quote the file, which contains credentials.
            reason = (
                f"kubeconfig {kubeconfigs.describe_kubeconfig_path(kubeconfig)} has a malformed value "
                f"({type(error).__name__})"
            )
            raise CannotObserve(_API, vantage.name, reason) from None
        self._pools: urllib3.PoolManager = self.client.rest_client.pool_manager
        self._configuration = self.client.configuration
        self._configuration.refresh_api_key_hook = self._sign_in
        # Authenticate now, so that a credential plugin's run time does not count towards the first request.
        self._sign_in()

    def _sign_in(self, *_: object) -> str:
        """Pass the user's current credential to the client. Return the Authorization header, or ""."""
        try:
            credential = kubeauth.get_credential(self._access, self._plugin_wait_seconds)
        except kubeauth.NoCredential as error:
            raise CannotObserve(_API, self.vantage.name, f"kubeconfig {self._access}: {error}") from None
        if credential.authorization:
            self._configuration.api_key["BearerToken"] = credential.authorization
        files = {"cert_file": credential.certificate or None, "key_file": credential.key or None}
        self._configuration.cert_file, self._configuration.key_file = files.values()
        self._pools.connection_pool_kw.update(files)
        return credential.authorization

    def unrecorded(self) -> Api:
        """Return a copy whose requests are not recorded as permissions that a scenario needs."""
        clone = copy.copy(self)
        clone._recorded = False  # noqa: SLF001 - same class
        return clone

    def caching(self, cache: ListCache) -> Api:
        """Return a copy that serves lists from a cache. Single objects still come from the server."""
        clone = copy.copy(self)
        clone._cache = cache  # noqa: SLF001 - same class
        return clone

    @property
    def server(self) -> str:
        """The URL of the API server."""
        return str(self._configuration.host)

    def get(
        self, what: str, path: str, *, optional: bool = False, metadata: bool = False
    ) -> JsonObject | None:
        """Return the object at an API path. Raises CannotObserve if there is no response, or an error response.

        If `optional` is true, return None for an object that does not exist. For a list, `metadata` requests only
        the metadata of each item.
        """
        reply = self._get_response(what, path, metadata=metadata)
        # For an unknown API group, the server returns Go's plain 404 page instead of a Status object.
        is_group = path.rpartition("/")[0] == "/apis"
        if (
            optional
            and is_group
            and (reply.status, reply.data) == (HTTPStatus.NOT_FOUND, b"404 page not found\n")
        ):
            return None
        return self._parse_object(what, reply, optional=optional)

    def _get_response(self, what: str, path: str, *, metadata: bool) -> urllib3.BaseHTTPResponse:
        reply = self.request(
            "GET", path, what=what, extra={"Accept": _METADATA_MEDIA_TYPE} if metadata else None
        )
        if isinstance(reply, NetworkFailure):
            raise CannotObserve(what, self.vantage.name, f"{reply} ({self._describe_route()})")
        return reply

    def _describe_route(self) -> str:
        proxy = self.client.proxy_description
        return f"{self.server}{proxy and f' through {proxy}'}, {self._access}"

    def _get_limits(self, method: str, path: str) -> request_timeout.Limits:
        return self._limits or request_timeout.choose_default_limits(method, path)

    def _parse_object(
        self, what: str, reply: urllib3.BaseHTTPResponse, *, optional: bool = False
    ) -> JsonObject | None:
        if optional and reply.status == 404 and _parse_status(reply.data).get("reason") == "NotFound":  # noqa: PLR2004
            return None
        if reply.status not in _OK:
            raise CannotObserve(what, self.vantage.name, format_api_error(reply))
        document = parse_json_object(reply.data)
        if not document:
            with contextlib.suppress(ValueError):
                parse_json(reply.data)  # raises if the depth is the cause
            reason = f"the response is not a JSON object: {reply.data[:100]!r}"
            raise CannotObserve(what, self.vantage.name, reason)
        return document

    def _pages(self, what: str, path: str, *, metadata: bool = False, **selectors: str) -> list[JsonObject]:
        items: list[JsonObject] = []
        continue_token, restarts = "", _MAX_LIST_RESTARTS
        for _page in range(_MAX_PAGES):
            parameters = {"limit": str(PAGE_SIZE), "continue": continue_token, **selectors}
            query = urlencode({key: value for key, value in parameters.items() if value})
            reply = self._get_response(what, f"{path}?{query}", metadata=metadata)
            if continue_token and restarts and reply.status == HTTPStatus.GONE:
                # etcd was compacted between two pages.
                items, continue_token, restarts = [], "", restarts - 1
                continue
            page = self._parse_object(what, reply) or {}
            if "items" not in page:
                raise CannotObserve(
                    what, self.vantage.name, f"the response has no items: {format_json_excerpt(page)}"
                )
            items += get_list(page, "items")
            continue_token = str(get_mapping(page, "metadata").get("continue") or "")
            if not continue_token:
                return items
        raise CannotObserve(what, self.vantage.name, f"the list did not end within {_MAX_PAGES} pages")

    def list(self, what: str, path: str, *, metadata: bool = False, **selectors: str) -> list[JsonObject]:
        """Return all objects of a collection, following pagination. Raises CannotObserve.

        If `metadata` is true, only the metadata of each object is returned.
        """
        if self._cache is not None:
            if self._recorded:
                rights.record_permissions(*rights.list_request_permissions("GET", path, {}))
            list_all = partial(self.unrecorded()._pages, what)  # noqa: SLF001 - same class
            if (cached_items := self._cache.answer(path, selectors, list_all, metadata=metadata)) is not None:
                return cached_items
        return self._pages(what, path, metadata=metadata, **selectors)

    def request(
        self,
        method: str,
        path: str,
        *,
        what: str,
        body: Mapping[str, Any] | None = None,
        kind: str = "",
        extra: Mapping[str, str] | None = None,
    ) -> urllib3.BaseHTTPResponse | NetworkFailure:
        """Send one request and return the complete response, whatever its status, or the network failure.

        `kind` is the content type of `body`, and `extra` holds additional headers. A 429 or 5xx response with
        Retry-After is retried within the timeout. Raises CannotObserve if the vantage point is unavailable.
        """
        headers = {"Accept": "application/json", **(extra or {})}
        if kind:
            headers["Content-Type"] = kind
        if self._recorded:
            rights.record_permissions(*rights.list_request_permissions(method, path, headers))
        retry_deadline = time.monotonic() + self._get_limits(method, path).read
        reply = self._send(method, path, what, body, headers)
        for _ in range(_RETRIES):
            seconds = _parse_retry_after(reply)
            if seconds is None or time.monotonic() + seconds > retry_deadline:
                break
            pause(seconds)
            reply = self._send(method, path, what, body, headers)
        if not isinstance(reply, NetworkFailure) and reply.status == HTTPStatus.UNAUTHORIZED:
            kubeauth.invalidate_credential(self._access)
        return reply

    def connect(self, what: str) -> tuple[socket.socket, list[tuple[str, str]]]:
        """Return a new connection to the server, for another protocol, and the headers that identify the user.

        Raises:
            CannotObserve: it could not be opened.

        """
        authorization = self._sign_in()
        sent.announce_request({"authorization": authorization}, None)
        try:
            sock = pools.open_connection(self._pools, self.server, self._get_limits("GET", "/").connect)
        except (urllib3.exceptions.HTTPError, OSError) as error:
            raise CannotObserve(what, self.vantage.name, str(classify(error) or error)) from error
        auth_headers = [("Authorization", authorization)] if authorization else []
        return sock, [
            ("User-Agent", kubeclient.build_user_agent()),
            *auth_headers,
            *kubeauth.impersonation_headers(self._access),
        ]

    def _send(
        self, method: str, path: str, what: str, body: Mapping[str, Any] | None, headers: dict[str, str]
    ) -> urllib3.BaseHTTPResponse | NetworkFailure:
        if not self.burst:
            return self._send_once(method, path, what, body, {"Connection": "close", **headers})
        reply = self._send_once(method, path, what, body, headers)
        if method == "GET" and isinstance(reply, Reset | Truncated):
            # A server may close an idle connection at any time, and has then probably closed the others too.
            self._pools.clear()
            return self._send_once(method, path, what, body, headers)
        return reply

    def _send_once(
        self, method: str, path: str, what: str, body: Mapping[str, Any] | None, headers: dict[str, str]
    ) -> urllib3.BaseHTTPResponse | NetworkFailure:
        if authorization := self._sign_in():
            headers = {**headers, "authorization": authorization}
        limits = self._get_limits(method, path)
        started_at = time.monotonic()
        with TimeLimitedVantage(self.vantage, limits.total) as bounded:
            try:
                reply = self._pools.request(
                    method,
                    self.server + path,
                    body=None if body is None else json.dumps(body).encode(),
                    headers=headers,
                    timeout=urllib3.Timeout(
                        connect=limits.connect,
                        read=deadlines.scale_timeout(limits.read),
                    ),
                    redirect=False,
                    retries=False,
                )
            except LimitExceeded as error:
                raise LimitExceeded(f"the response for {what}", self.vantage.name, error.because) from None
            except (urllib3.exceptions.HTTPError, OSError) as error:
                # urllib3 reports a stalled TLS handshake as a read timeout, so only the clock tells the limits apart.
                waited = limits.connect if time.monotonic() - started_at < limits.read else limits.read
                failure = TimedOut(limits.total) if bounded.expired else classify(error, after=waited)
                if failure is None:
                    reason = f"{type(error).__name__}: {error}"
                    if isinstance(error, urllib3.exceptions.ProxyError):
                        reason = f"{error.original_error} ({self._describe_route()})"
                    raise CannotObserve(what, self.vantage.name, reason) from error
                return failure
            # A response that the timeout truncated may look complete.
            return TimedOut(limits.total) if bounded.expired else reply


def _parse_retry_after(reply: urllib3.BaseHTTPResponse | NetworkFailure) -> int | None:
    """Return the Retry-After seconds of a 429 or 5xx response, the statuses that client-go retries."""
    if isinstance(reply, NetworkFailure) or not (
        reply.status == HTTPStatus.TOO_MANY_REQUESTS or reply.status >= HTTPStatus.INTERNAL_SERVER_ERROR
    ):
        return None
    seconds = reply.headers.get("Retry-After", "")
    return int(seconds) if seconds.isdecimal() else None


def format_api_error(reply: urllib3.BaseHTTPResponse) -> str:
    """Return the API's error message: "forbidden (403): nodes is forbidden: ..."."""
    message = _parse_status(reply.data).get("message") or " ".join(
        redact_and_truncate(reply.data.decode(errors="replace"), 300).split()
    )
    return f"{_STATUS_DESCRIPTIONS.get(reply.status, 'error')} ({reply.status})" + (
        f": {message}" if message else ""
    )


def is_forbidden(error: CannotObserve) -> bool:
    """Whether the user was authenticated, but the request was denied (HTTP 403)."""
    return error.because.startswith(_STATUS_DESCRIPTIONS[HTTPStatus.FORBIDDEN])


def _parse_status(data: bytes) -> JsonObject:
    document = parse_json_object(data) or {}
    return document if document.get("kind") == "Status" else {}
