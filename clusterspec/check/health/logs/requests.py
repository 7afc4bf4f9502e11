"""Reads container logs through the API server, which fetches them from the kubelets."""

import re
from collections import defaultdict
from collections.abc import Iterable
from dataclasses import replace
from datetime import datetime
from http import HTTPStatus
from urllib.parse import urlencode

from clusterspec.check.health.logs.sources import NotRead, Run, Why
from clusterspec.check.health.snapshot import Snapshot, UnreadLog
from clusterspec.check.health.snapshots.secret_requests import LogRedactor
from clusterspec.core.findings.ref import Ref
from clusterspec.core.jsonobjects import mapping_or_empty
from clusterspec.core.kube.conditions import get_condition
from clusterspec.core.redaction import shapes
from clusterspec.probes.cluster.kubeapi import Api, format_api_error
from clusterspec.probes.outcomes import CannotObserve, NetworkFailure, TimedOut

_KUBELET_ERROR_MARKER = "( pods/log "
"""Marks an error that the API server relays from the kubelet."""
# Get "https://192.0.2.10:10250/containerLogs/…": tls: failed to verify certificate: x509: …
_BAD_CERTIFICATE = re.compile(r"x509: |remote error: tls: ")
# Get "https://192.0.2.10:10250/containerLogs/…": dial tcp 192.0.2.10:10250: connect: no route to host
_NOT_REACHED = re.compile(r"/containerLogs/|no preferred addresses found")
_FAILURES_PER_NODE = 2
"""One request may fail by chance, and which one ends first differs from run to run."""
_MAX_TAIL_REDUCTIONS = 4
_KUBELET_FAILURES = (Why.KUBELET_REFUSES, Why.KUBELET_UNREACHABLE)


class _Timeout(NotRead):
    """A failure that takes too long to try a second request to the node."""


class NoLogs:
    """A `LogSource` for when log collection is disabled."""

    def read(self, run: Run, **options: int | str) -> str:  # noqa: ARG002
        """Raises `NotRead`."""
        raise NotRead(Why.SWITCHED_OFF)

    def read_at(self, run: Run) -> datetime | None:  # noqa: ARG002
        """Raises `NotRead`."""
        raise NotRead(Why.SWITCHED_OFF)


class ApiLogs:
    """A `LogSource` for the API. It gives up on a failing kubelet that has not served any log.

    Each log is returned without its pod's secrets, unless it is `raw` because a `Scrubber` redacts it later.
    """

    def __init__(self, api: Api, snapshot: Snapshot, *, raw: bool = False) -> None:
        self._redactor = None if raw else LogRedactor(api, reads_secrets=not snapshot.secrets_declined)
        self._api, self._snapshot = api, snapshot
        self._responsive_nodes: set[str] = set()
        self._failures = defaultdict[str, list[NotRead]](list)

    def read_at(self, run: Run) -> datetime:  # noqa: ARG002
        """Return the time of the snapshot."""
        return self._snapshot.taken

    def read(self, run: Run, **options: int | str) -> str:
        """Return the tail of a log. `options` are query parameters of the `pods/log` API. Raises `NotRead`."""
        data = self._fetch_from_node(run, options)
        # The kubelet counts limitBytes from the beginning of the tail, and so cuts off the last lines.
        for _ in range(_MAX_TAIL_REDUCTIONS):
            if len(data) < int(options["limitBytes"]) or options["tailLines"] == 1:
                break
            options["tailLines"] = max(1, data.count(b"\n") // 2)
            data = self._fetch_from_node(run, options)
        if data.startswith(b"unable to retrieve container logs"):
            raise NotRead(Why.REMOVED)
        log = data.decode(errors="replace")
        return self._redactor.redact(run.pod, log) if self._redactor else log

    def reclassify_failures(self, unread: Iterable[UnreadLog]) -> list[UnreadLog]:
        """Reclassify kubelet failures as plain request failures if that kubelet served other logs."""
        return [
            replace(log, why=Why.FAILED.value)
            if log.why in _KUBELET_FAILURES and self._node(log.pod) in self._responsive_nodes
            else log
            for log in unread
        ]

    def _node(self, pod: Ref) -> str:
        return mapping_or_empty(self._snapshot.get(pod), "spec").get("nodeName") or ""

    def _fetch_from_node(self, run: Run, options: dict[str, int | str]) -> bytes:
        node = self._node(run.pod)
        if get_condition(self._snapshot.get(Ref("Node", "", node)), "Ready").get("status") == "Unknown":
            raise NotRead(Why.NODE_NOT_READY)
        failures = [] if node in self._responsive_nodes else self._failures[node]
        if len(failures) >= _FAILURES_PER_NODE or any(isinstance(each, _Timeout) for each in failures):
            raise NotRead(failures[-1].why, failures[-1].detail)
        try:
            data = self._request(run, options)
        except NotRead as error:
            if error.why in _KUBELET_FAILURES:
                failures.append(error)
            raise
        if data is not None:
            self._responsive_nodes.add(node)
        return data or b""

    def _request(self, run: Run, options: dict[str, int | str]) -> bytes | None:
        """Request a log. Return None if that container instance or its pod does not exist."""
        query = urlencode({"container": run.container, "previous": str(run.previous).lower(), **options})
        path = f"/api/v1/namespaces/{run.pod.namespace}/pods/{run.pod.name}/log?{query}"
        try:
            reply = self._api.request("GET", path, what=f"the log of {run.pod}", extra={"Accept": "*/*"})
        except CannotObserve as error:
            raise NotRead(Why.FAILED, error.because) from None
        if isinstance(reply, TimedOut):
            # The API server has just listed the pods, so a timeout means that it is waiting for the kubelet.
            raise _Timeout(Why.KUBELET_UNREACHABLE, str(reply))
        if isinstance(reply, NetworkFailure):
            raise NotRead(Why.FAILED, str(reply))
        if reply.status == HTTPStatus.OK:
            return reply.data
        message = shapes.redact_patterns(format_api_error(reply))
        is_pod_deleted = reply.status == HTTPStatus.NOT_FOUND and run.pod.name in message
        if is_pod_deleted or reply.status in {HTTPStatus.BAD_REQUEST, HTTPStatus.NO_CONTENT}:
            return None
        raise NotRead(_classify_failure(reply.status, message), message)


def _classify_failure(status: int, message: str) -> Why:
    if status in {HTTPStatus.UNAUTHORIZED, HTTPStatus.FORBIDDEN} and _KUBELET_ERROR_MARKER in message:
        return Why.KUBELET_REFUSES
    if status == HTTPStatus.FORBIDDEN:
        return Why.FORBIDDEN
    if _NOT_REACHED.search(message):
        return Why.KUBELET_REFUSES if _BAD_CERTIFICATE.search(message) else Why.KUBELET_UNREACHABLE
    return Why.FAILED
