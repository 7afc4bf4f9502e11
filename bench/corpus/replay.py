"""An API that responds from a recording, so that `health.capture_snapshot` runs the real collector on it."""

import io
import json
import re
from collections.abc import Mapping
from datetime import datetime, timedelta
from email.utils import parsedate_to_datetime
from http import HTTPStatus
from types import SimpleNamespace
from typing import Any, cast
from urllib.parse import parse_qsl

import urllib3

from bench.corpus.recording import Recording, lines, log_key
from clusterspec.core.jsonobjects import JsonObject, get_mapping
from clusterspec.probes.cluster.kubeapi import Api

_PATH = re.compile(
    r"(?P<version>/api/v1|/apis/[^/]+/[^/]+)(?:/namespaces/(?P<namespace>[^/]+)(?=/))?"
    r"/(?P<plural>[^/]+)(?:/(?P<name>[^/]+)(?P<log>/log)?)?"
)
# 2030-01-02T03:04:05.123456789Z, and a space
_STAMP = re.compile(r"(\d{4}-\d\d-\d\dT\S+) ")
_Response = tuple[int, bytes]


class NotRecorded(Exception):
    """A request that recordings cannot serve. An HTTP error instead could be mistaken for a finding."""


class RecordedApi(Api):
    """Serves discovery, lists, single objects and ``pods/log``."""

    def __init__(self, recording: Recording) -> None:
        self.vantage = cast("Any", SimpleNamespace(name="recording"))
        self._recording = recording
        self._recorded = False

    @property
    def server(self) -> str:
        """A placeholder, because a recording has no server URL."""
        return "a recording"

    def request(
        self,
        method: str,
        path: str,
        *,
        what: str,
        body: Mapping[str, Any] | None = None,  # noqa: ARG002
        kind: str = "",  # noqa: ARG002
        extra: Mapping[str, str] | None = None,
    ) -> urllib3.BaseHTTPResponse:
        """Answer as the recorded server would have. Raises NotRecorded."""
        path, _, query = path.partition("?")
        options = dict(parse_qsl(query))
        route = _PATH.fullmatch(path)
        if method == "GET" and path in self._recording.documents:
            status, data = _json_response(self._recording.documents[path])
        elif method != "GET" or not route or "labelSelector" in options:
            raise NotRecorded(f"{method} {path}?{query}, for {what}")
        elif route["log"]:
            status, data = self._serve_log(route["namespace"], route["name"], options)
        else:
            status, data = self._serve_objects(route, options, (extra or {}).get("Accept", ""))
        return urllib3.HTTPResponse(io.BytesIO(data), status=status, headers={"Date": self._recording.taken})

    def _serve_objects(self, route: re.Match[str], options: Mapping[str, str], accept: str) -> _Response:
        path = f"{route['version']}/{route['plural']}"
        if path not in self._recording.lists:
            return self._serve_error(
                path, HTTPStatus.NOT_FOUND, "the server could not find the requested resource"
            )
        items = [
            item
            for item in self._recording.lists[path]
            if route["namespace"] in {None, item["metadata"].get("namespace")}
            and route["name"] in {None, item["metadata"]["name"]}
            and _matches_selector(item, options.get("fieldSelector", ""))
        ]
        if "as=Table" in accept:
            cells = (
                [item["metadata"]["name"], item.get("type"), len(get_mapping(item, "data"))] for item in items
            )
            return _json_response({"kind": "Table", "rows": [{"cells": row} for row in cells]})
        if "as=PartialObjectMetadata" in accept:
            items = [{"metadata": item["metadata"]} for item in items]
        if not route["name"]:
            return _json_response({"metadata": {}, "items": items})
        missing = f'{route["plural"]} "{route["name"]}" not found'
        return _json_response(items[0]) if items else _error_response(HTTPStatus.NOT_FOUND, missing)

    def _serve_log(self, namespace: str, pod: str, options: Mapping[str, str]) -> _Response:
        container, previous = options.get("container", ""), options.get("previous") == "true"
        key = log_key(namespace, pod, container, previous=previous)
        if key not in self._recording.logs:
            missing = f'{"previous terminated " * previous}container "{container}" in pod "{pod}" not found'
            return self._serve_error(key, HTTPStatus.BAD_REQUEST, missing)
        # In the kubelet's order: the tail, then the time, then the bytes.
        log_lines = lines(self._recording.logs[key])
        if "tailLines" in options:
            log_lines = log_lines[max(len(log_lines) - int(options["tailLines"]), 0) :]
        if since := self._since(options):
            log_lines = [
                line
                for line in log_lines
                if not (stamp := _STAMP.match(line)) or datetime.fromisoformat(stamp[1]) >= since
            ]
        if options.get("timestamps") != "true":
            log_lines = [line[stamp.end() :] if (stamp := _STAMP.match(line)) else line for line in log_lines]
        data = "".join(log_lines).encode()
        return HTTPStatus.OK, data[: int(options.get("limitBytes", len(data)))]

    def _since(self, options: Mapping[str, str]) -> datetime | None:
        if "sinceSeconds" in options:
            return parsedate_to_datetime(self._recording.taken) - timedelta(
                seconds=int(options["sinceSeconds"])
            )
        return datetime.fromisoformat(options["sinceTime"]) if "sinceTime" in options else None

    def _serve_error(self, key: str, status: HTTPStatus, message: str) -> _Response:
        if recorded := self._recording.refusals.get(key):
            return recorded[0], recorded[1].encode()
        return _error_response(status, message)


def _matches_selector(item: JsonObject, selector: str) -> bool:
    for term in filter(None, selector.split(",")):
        path, operator, value = re.split(r"(!=|==?)", term, maxsplit=1)
        *parents, key = path.split(".")
        if (str(get_mapping(item, *parents).get(key, "")) == value) == (operator == "!="):
            return False
    return True


def _json_response(document: JsonObject) -> _Response:
    return HTTPStatus.OK, json.dumps(document).encode()


def _error_response(status: HTTPStatus, message: str) -> _Response:
    document = {
        "kind": "Status",
        "reason": status.phrase.replace(" ", ""),
        "message": message,
        "code": status,
    }
    return status, json.dumps(document).encode()
