"""A website that fails with healthy objects, with real servers on loopback as its ingress controller and its pod."""

import threading
from dataclasses import replace
from http.server import BaseHTTPRequestHandler, HTTPServer

import pytest

from clusterspec.check import health
from clusterspec.check.diagnosis.request_rules import NAME_NOT_PUBLISHED
from clusterspec.check.tracing import hops, walk
from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.path import Link
from clusterspec.probes.network.tcp import Connected
from tests.unit.check.tracing.test_hops import VIP, Place
from tests.unit.check.tracing.test_walk import SNAPSHOT, application, failure, short

HOST, WORKLOAD, ROUTE = "blog.example.org", "Deployment blog/blog", "Ingress blog/blog"
NOW, EARLIER = (f"2026-01-01T{at}Z open /data/db: permission denied" for at in ("10:59:58", "10:10:00"))


class Handler(BaseHTTPRequestHandler):
    def do_GET(self):
        first = self.path == "/" and not (
            self.server.statuses[0] == 200 and "X-Forwarded-For" in self.headers
        )
        self.send_response(self.server.statuses[0 if first else -1])
        self.send_header("Location", "/next")
        self.end_headers()
        self.wfile.write(b"<style>p {}</style><![odd]><p>Untrusted&#32;domain</p>")

    def log_message(self, *_):
        pass


@pytest.fixture
def serve(request):
    def started(statuses):
        server = HTTPServer(("127.0.0.1", 0), Handler)
        server.statuses = statuses
        threading.Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
        request.addfinalizer(server.server_close)
        request.addfinalizer(server.shutdown)
        return server.server_port

    return started


@pytest.mark.parametrize(
    ("outer", "inner", "errors", "cause", "words"),
    [
        ([500], [500], NOW, (WORKLOAD, "PermissionDenied", False), "open /data/db"),
        ([302, 500], [302, 500], NOW, (WORKLOAD, "PermissionDenied", False), "HTTP 500"),
        ([400], [400], EARLIER, (WORKLOAD, "ErrorAnswer", False), "HTTP 400: Untrusted domain"),
        pytest.param(
            [400], [200, 400], "", (WORKLOAD, "ErrorAnswer", False), "400", id="distrusts its proxy"
        ),
        ([302], [302], "", (WORKLOAD, "ErrorAnswer", False), "in a loop, to /next"),
        ([404], [404], "", (WORKLOAD, "ErrorAnswer", True), "HTTP 404"),
        ([403], [200], NOW, (ROUTE, "ErrorAnswer", False), "HTTP 403"),
        ([308], [200], "", (ROUTE, "ErrorAnswer", False), "loop of redirects"),
        ([502], [200], "", (ROUTE, "ErrorAnswer", True), "its pod serves"),
        ([302, 200], [302, 200], NOW, None, ""),
    ],
)
def test_direct_request_to_the_pod_determines_the_failing_component(
    monkeypatch, serve, outer, inner, errors, cause, words
):
    monkeypatch.setattr(hops.lookup, "addresses", lambda *_: (VIP,))
    place = Place("home", {VIP: serve(outer), "192.0.2.9": serve(inner)})
    logs = [health.Log(health.Ref("Pod", "blog", "blog"), "main", "", errors=errors)]
    network = walk.Network(
        lambda _: hops.trace(f"http://{HOST}/", hops.Way(place, place)),
        lambda *_: Connected(),
        lambda _, *asked: hops.request_as_proxy(place, *asked),
    )
    snapshot = health.snapshot_from_objects(application("blog"), logs=logs, taken=SNAPSHOT.taken)
    found = walk.find_root_causes(failure(f"{HOST}: HTTP {outer[-1]}"), snapshot, (), network)
    assert short(found) == [cause] * bool(cause)
    assert all(words in each.message and each.affects == (HOST,) for each in found)


def test_unpublished_hostname_is_traced_to_an_unserved_ingress_class():
    items = [*application("blog"), *application("wiki")]
    items[0]["spec"]["ingressClassName"], items[0]["status"] = "gone", {}
    items.append({"apiVersion": "networking.k8s.io/v1", "kind": "IngressClass", "metadata": {"name": "gone"}})
    end = Finding.of(NAME_NOT_PUBLISHED, health.Ref("Name", "", HOST), "")
    trace = replace(hops.Trace((Link(end.object, "broken"),), end), symptom="dns")
    network = walk.Network(lambda _: trace, lambda *_: Connected())
    found = walk.find_root_causes(
        failure(HOST), health.snapshot_from_objects(items, taken=SNAPSHOT.taken), (), network
    )
    assert short(found) == [(ROUTE, "ClassNotServed", False)]
