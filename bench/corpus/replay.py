"""An API that answers from a recording, so that ``health.take(RecordedApi(recording))`` runs the real collector."""

from __future__ import annotations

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
from clusterspec.jsonobjects import JsonObject, part
from clusterspec.probes.cluster.kubeapi import Api

_PATH = re.compile(
    r"(?P<version>/api/v1|/apis/[^/]+/[^/]+)(?:/namespaces/(?P<namespace>[^/]+)(?=/))?"
    r"/(?P<plural>[^/]+)(?:/(?P<name>[^/]+)(?P<log>/log)?)?"
)
# 2030-01-02T03:04:05.123456789Z, and a space
_STAMP = re.compile(r"(\d{4}-\d\d-\d\dT\S+) ")
_Answer = tuple[int, bytes]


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
        place = _PATH.fullmatch(path)
        if method == "GET" and path in self._recording.documents:
            status, data = _json(self._recording.documents[path])
        elif method != "GET" or not place or "labelSelector" in options:
            raise NotRecorded(f"{method} {path}?{query}, for {what}")
        elif place["log"]:
            status, data = self._log(place["namespace"], place["name"], options)
        else:
            status, data = self._objects(place, options, (extra or {}).get("Accept", ""))
        return urllib3.HTTPResponse(io.BytesIO(data), status=status, headers={"Date": self._recording.taken})

    def _objects(self, place: re.Match[str], options: Mapping[str, str], accept: str) -> _Answer:
        path = f"{place['version']}/{place['plural']}"
        if path not in self._recording.lists:
            return self._refusal(
                path, HTTPStatus.NOT_FOUND, "the server could not find the requested resource"
            )
        items = [
            item
            for item in self._recording.lists[path]
            if place["namespace"] in {None, item["metadata"].get("namespace")}
            and place["name"] in {None, item["metadata"]["name"]}
            and _selected(item, options.get("fieldSelector", ""))
        ]
        if "as=Table" in accept:
            cells = ([item["metadata"]["name"], item.get("type"), len(part(item, "data"))] for item in items)
            return _json({"kind": "Table", "rows": [{"cells": row} for row in cells]})
        if "as=PartialObjectMetadata" in accept:
            items = [{"metadata": item["metadata"]} for item in items]
        if not place["name"]:
            return _json({"metadata": {}, "items": items})
        missing = f'{place["plural"]} "{place["name"]}" not found'
        return _json(items[0]) if items else _status(HTTPStatus.NOT_FOUND, missing)

    def _log(self, namespace: str, pod: str, options: Mapping[str, str]) -> _Answer:
        container, previous = options.get("container", ""), options.get("previous") == "true"
        key = log_key(namespace, pod, container, previous=previous)
        if key not in self._recording.logs:
            missing = f'{"previous terminated " * previous}container "{container}" in pod "{pod}" not found'
            return self._refusal(key, HTTPStatus.BAD_REQUEST, missing)
        # In the kubelet's order: the tail, then the time, then the bytes.
        chosen = lines(self._recording.logs[key])
        if "tailLines" in options:
            chosen = chosen[max(len(chosen) - int(options["tailLines"]), 0) :]
        if since := self._since(options):
            chosen = [
                line
                for line in chosen
                if not (stamp := _STAMP.match(line)) or datetime.fromisoformat(stamp[1]) >= since
            ]
        if options.get("timestamps") != "true":
            chosen = [line[stamp.end() :] if (stamp := _STAMP.match(line)) else line for line in chosen]
        data = "".join(chosen).encode()
        return HTTPStatus.OK, data[: int(options.get("limitBytes", len(data)))]

    def _since(self, options: Mapping[str, str]) -> datetime | None:
        if "sinceSeconds" in options:
            return parsedate_to_datetime(self._recording.taken) - timedelta(
                seconds=int(options["sinceSeconds"])
            )
        return datetime.fromisoformat(options["sinceTime"]) if "sinceTime" in options else None

    def _refusal(self, key: str, status: HTTPStatus, message: str) -> _Answer:
        if recorded := self._recording.refusals.get(key):
            return recorded[0], recorded[1].encode()
        return _status(status, message)


def _selected(item: JsonObject, selector: str) -> bool:
    for term in filter(None, selector.split(",")):
        path, operator, value = re.split(r"(!=|==?)", term, maxsplit=1)
        *parents, key = path.split(".")
        if (str(part(item, *parents).get(key, "")) == value) == (operator == "!="):
            return False
    return True


def _json(document: JsonObject) -> _Answer:
    return HTTPStatus.OK, json.dumps(document).encode()


def _status(status: HTTPStatus, message: str) -> _Answer:
    document = {
        "kind": "Status",
        "reason": status.phrase.replace(" ", ""),
        "message": message,
        "code": status,
    }
    return status, json.dumps(document).encode()
