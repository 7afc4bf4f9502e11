"""Records a cluster: every kind that can be listed, and the logs of all containers."""

import json
from collections.abc import Collection, Iterator
from concurrent.futures import ThreadPoolExecutor
from dataclasses import replace
from http import HTTPStatus
from urllib.parse import urlencode

import urllib3

from bench.corpus import disguise
from bench.corpus.recording import Recording, lines, log_key
from clusterspec.core.jsonobjects import JsonObject, get_list, get_mapping
from clusterspec.lab import network
from clusterspec.lab.lab import LABS_DIR
from clusterspec.lab.provider import lab_name
from clusterspec.probes.cluster.kubeapi import Api
from clusterspec.probes.outcomes import CannotObserve, NetworkFailure
from clusterspec.probes.vantage import NamespaceVantage

PODS = "/api/v1/pods"
_EVENTS = "/api/v1/events"
_DEFINITIONS = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"
_DISCOVERY = "application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList,application/json"
_SKIPPED_GROUPS = frozenset({"events.k8s.io", "metrics.k8s.io"})
"""These groups hold only duplicate Events and metrics."""
_SUBJECT_LINES = 5000
_PLATFORM_LINES = 400
_LOG_BYTES = 1_000_000
_MAX_CONCURRENCY = 12


def record(
    api: Api, subjects: Collection[str] = (), *, without: Collection[str] = (), whole_logs: bool = False
) -> Recording:
    """Record the cluster through an administrator's `api`, and redact its credentials. Raises CannotObserve.

    `subjects` are the namespaces under test: they get long logs, and their Secrets keep their fake values. With
    `whole_logs`, all other namespaces get long logs too. The namespaces in `without` are omitted.
    """
    return disguise.redact_recording(
        record_unredacted(api, subjects, without=without, whole_logs=whole_logs), subjects
    )


def record_unredacted(
    api: Api, subjects: Collection[str] = (), *, without: Collection[str] = (), whole_logs: bool = False
) -> Recording:
    """Like `record`, but without redacting credentials. Never save the result."""
    recording = objects(api).without(without)
    logs: dict[str, str] = {}
    refusals = dict(recording.refusals)

    def read(log_source: tuple[str, str, str, bool]) -> None:
        namespace, pod, container, previous = log_source
        query = {
            "container": container,
            "previous": str(previous).lower(),
            "timestamps": "true",
            "tailLines": _SUBJECT_LINES if whole_logs or namespace in subjects else _PLATFORM_LINES,
        }
        reply = _get(api, f"/api/v1/namespaces/{namespace}/pods/{pod}/log?{urlencode(query)}", "*/*")
        key = log_key(namespace, pod, container, previous=previous)
        text = reply.data.decode(errors="replace")
        if reply.status != HTTPStatus.OK:
            refusals[key] = (reply.status, text)
        else:
            logs[key] = "".join(lines(text[-_LOG_BYTES:])[1:]) if len(text) > _LOG_BYTES else text

    with ThreadPoolExecutor(_MAX_CONCURRENCY) as pool:
        list(pool.map(read, _list_log_sources(recording.lists[PODS])))
    return replace(recording, logs=dict(sorted(logs.items())), refusals=refusals).without(without)


def objects(api: Api) -> Recording:
    """Return all objects, with their credentials and without logs."""
    documents = {root: json.loads(_get(api, root, _DISCOVERY).data) for root in ("/api", "/apis")}
    documents["/version"] = json.loads(_get(api, "/version").data)
    paths = [path for path in _list_paths(documents) if path != PODS]

    def listed(path: str) -> urllib3.BaseHTTPResponse:
        return _get(api, f"{path}?fieldSelector=type%3DWarning" if path == _EVENTS else path)

    with ThreadPoolExecutor(_MAX_CONCURRENCY) as pool:
        replies = dict(zip(paths, pool.map(listed, paths), strict=True))
    # List pods last, so that their statuses match the logs that are read next.
    replies[PODS] = listed(PODS)
    recording = Recording(replies[PODS].headers["Date"], documents, {})
    for path, reply in replies.items():
        if reply.status == HTTPStatus.OK:
            recording.lists[path] = get_list(json.loads(reply.data), "items")
        else:
            recording.refusals[path] = (reply.status, reply.data.decode(errors="replace"))
    if PODS in recording.refusals:
        raise CannotObserve("the pods", api.vantage.name, recording.refusals[PODS][1])
    _drop_bulk(recording)
    return recording


def _get(api: Api, path: str, accept: str = "application/json") -> urllib3.BaseHTTPResponse:
    reply = api.request("GET", path, what=path, extra={"Accept": accept})
    if isinstance(reply, NetworkFailure):
        raise CannotObserve(path, api.vantage.name, str(reply))
    return reply


def _list_paths(documents: dict[str, JsonObject]) -> list[str]:
    """Return the path of each kind in its preferred version, which discovery names first."""
    paths: dict[tuple[str, str], str] = {}
    for root in ("/api", "/apis"):
        for group in get_list(documents[root], "items"):
            name = get_mapping(group, "metadata").get("name", "")
            for version in get_list(group, "versions") if name not in _SKIPPED_GROUPS else ():
                for resource in get_list(version, "resources"):
                    if version.get("freshness") != "Stale" and "list" in (resource.get("verbs") or ()):
                        path = "/".join(filter(None, (root, name, version["version"], resource["resource"])))
                        paths.setdefault((name, resource["resource"]), path)
    return list(paths.values())


def _drop_bulk(recording: Recording) -> None:
    """Remove large fields that no rule reads: CRD schemas and annotations, and managedFields."""
    for definition in recording.lists.get(_DEFINITIONS, ()):
        annotations = get_mapping(definition, "metadata", "annotations")
        annotations.pop("kubectl.kubernetes.io/last-applied-configuration", None)
        for version in get_list(definition, "spec", "versions"):
            version.pop("schema", None)
    for item in (*recording.lists[PODS], *recording.lists.get(_EVENTS, ())):
        item["metadata"].pop("managedFields", None)


def _list_log_sources(pods: list[JsonObject]) -> Iterator[tuple[str, str, str, bool]]:
    """Yield (namespace, pod, container, previous) for each log, starting with containers that may restart soon."""
    statuses = [
        (pod["metadata"], status)
        for pod in pods
        for key in ("initContainerStatuses", "containerStatuses")
        for status in get_list(pod, "status", key)
    ]
    for metadata, status in sorted(statuses, key=lambda pair: not pair[1].get("restartCount")):
        yield metadata["namespace"], metadata["name"], status["name"], False
        if status.get("restartCount") or get_mapping(status, "lastState"):
            yield metadata["namespace"], metadata["name"], status["name"], True


def api_of_lab() -> Api:
    """Return the API of the running lab, as its administrator. Raises CannotObserve."""
    name = lab_name()
    workstation = NamespaceVantage("workstation", network.netns_name(name, "workstation"))
    return Api(LABS_DIR / name / "admin.kubeconfig", workstation, timeout=60.0, recorded=False)
