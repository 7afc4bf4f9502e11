"""Logs as a kubelet serves them, and the snapshot that the collector makes of them."""

import io
import json
from datetime import UTC, datetime
from urllib.parse import parse_qsl

import urllib3

from clusterspec.check import health
from clusterspec.check.health import Ref
from clusterspec.check.health.logs import excerpts
from clusterspec.check.health.logs.requests import ApiLogs
from clusterspec.check.health.logs.sources import Run
from clusterspec.check.health.snapshots.files import snapshot_from_raw_logs
from tests.apiserver.site import ago

GOES_ON = (125, 95, 65, 35, 5)


def log(text, ages=GOES_ON, others=()):
    """A line at each age in seconds. others: further lines, each with its age."""
    lines = sorted([*((age, text) for age in ages), *others], reverse=True)
    return "\n".join(f"{ago(age)} {line}" for age, line in lines)


def with_log(site, text):
    """The snapshot of a site whose pod web-0 has this log."""
    return snapshot_from_raw_logs(
        site.items, {Run(Ref("Pod", site.name, "web-0"), "app"): text}, datetime.now(UTC)
    )


class Answering:
    """An API whose `answer(pod, options)` gives a log, a status with its message, or a failure of the network."""

    def __init__(self, answer):
        self.answer, self.asked = answer, []

    def request(self, _method, path, **_):
        place, _, query = path.partition("?")
        self.asked.append(pod := place.split("/")[-2])
        answer = self.answer(pod, dict(parse_qsl(query)))
        if isinstance(answer, str):
            return urllib3.HTTPResponse(io.BytesIO(answer.encode()), status=200)
        if isinstance(answer, tuple):
            status = json.dumps({"kind": "Status", "message": answer[1]})
            return urllib3.HTTPResponse(io.BytesIO(status.encode()), status=answer[0])
        return answer


def with_answers(site, api):
    """The snapshot of a site whose logs come from this API."""
    objects = health.snapshot_from_objects(site.items, taken=datetime.now(UTC))
    source = ApiLogs(api, objects, raw=True)
    logs, unread = excerpts.collect_excerpts(objects, source)
    snapshot = health.snapshot_from_objects(site.items, logs, objects.taken)
    snapshot.unread_logs = tuple(source.reclassify_failures(unread))
    return snapshot
