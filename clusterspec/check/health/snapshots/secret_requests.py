"""Reads single Secrets: those that objects refer to, and those whose values a container may have logged."""

import threading
from collections.abc import Collection, Iterator
from contextlib import suppress
from urllib.parse import quote

from clusterspec.check.health.snapshots.scrubbing import Scrubber
from clusterspec.core.findings.ref import Ref
from clusterspec.core.jsonobjects import JsonObject, get_mapping
from clusterspec.probes.cluster.kubeapi import Api, is_forbidden
from clusterspec.probes.cluster.objects import MAX_CONCURRENT_REQUESTS
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.recovery.templates import list_secret_names
from clusterspec.probes.together import map_concurrently

SecretResponse = JsonObject | CannotObserve | None
"""A Secret with its values, the error, or None if it does not exist."""
_MAX_FAILURES = 3
"""After this many failed requests, the remaining ones would only wait for the same timeout."""


def fetch_secrets(api: Api, secrets: Collection[Ref]) -> dict[Ref, SecretResponse]:
    """Request each Secret by name, which a role may permit although it forbids listing them."""
    failures: list[CannotObserve] = []

    def fetch(secret: Ref) -> SecretResponse:
        if len(failures) >= _MAX_FAILURES:
            return failures[0]
        path = f"/api/v1/namespaces/{quote(secret.namespace, safe='')}/secrets/{quote(secret.name, safe='')}"
        try:
            item = api.get(str(secret), path, optional=True)
        except CannotObserve as error:
            if not is_forbidden(error):
                failures.append(error)
            return error
        return item and {"data": {}, **item, "kind": "Secret", "apiVersion": "v1"}

    return dict(map_concurrently(fetch, list(secrets), most=MAX_CONCURRENT_REQUESTS))


def list_pod_secrets(pod: JsonObject) -> Iterator[Ref]:
    """Yield the Secrets that a pod's containers can read."""
    namespace = get_mapping(pod, "metadata").get("namespace") or ""
    for name in list_secret_names(get_mapping(pod, "spec"), optional=True):
        yield Ref("Secret", namespace, name)


class LogRedactor:
    """Removes a pod's secrets from a log that is not part of a snapshot. Safe to use from several threads.

    The secrets are the pod's literal settings and, unless `reads_secrets` is false, those of its Secrets that the
    user may read.
    """

    def __init__(self, api: Api, *, reads_secrets: bool = True) -> None:
        self._api, self._reads_secrets = api, reads_secrets
        self._scrubbers: dict[Ref, Scrubber] = {}
        self._lock = threading.Lock()

    def redact(self, pod: Ref, log: str) -> str:
        """Return the log without the pod's secrets. Lines that contain none are unchanged."""
        if not log.strip():
            return log
        scrubber = self._scrubbers.get(pod) or self._scrubbers.setdefault(pod, self._learn_secrets(pod))
        with self._lock:
            return scrubber.redact_lines(log)

    def _learn_secrets(self, pod: Ref) -> Scrubber:
        scrubber, api = Scrubber(), self._api.unrecorded()
        with suppress(CannotObserve):
            path = f"/api/v1/namespaces/{pod.namespace}/pods/{pod.name}"
            if item := api.get(str(pod), path, optional=True):
                responses = fetch_secrets(api, [*list_pod_secrets(item)] if self._reads_secrets else [])
                secrets = (response for response in responses.values() if isinstance(response, dict))
                scrubber.objects([{**item, "kind": "Pod", "apiVersion": "v1"}, *secrets])
        return scrubber
