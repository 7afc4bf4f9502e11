"""Proxies and applications on loopback, behind the names and addresses of a made-up network."""

import contextlib
import errno
import socket
from dataclasses import dataclass, field
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from clusterspec.check.websites import checks
from clusterspec.check.websites.visitor import WebsiteClient
from clusterspec.probes.vantage import Completed
from tests.unit.check.websites.routes import LONG_AGO, item, snapshot
from tests.unit.probes.servers import serving

WIKI = "wiki.example.org"
PUBLIC = "192.0.2.1"
PAGE = b"<title>Wiki</title><h1>Welcome to the wiki of the shop</h1>"


def wiki(request):
    if request.path == "/ws" and request.headers.get("Upgrade") == "websocket":
        return 101, {"Upgrade": "websocket"}, b""
    return (
        (200, {}, PAGE)
        if request.path.rstrip("/") in {"", "/api"}
        else (404, {}, b"the wiki has no such page")
    )


def always(status, body=b"", **headers):
    return lambda _request: (status, headers, body)


NO_ROUTE = always(404, b"404 page not found\n")


def backend(name="wiki", *, replicas=1):
    """Return a Deployment, its Service and its ready pod."""
    labels = {"app": name}
    containers = [{"name": name, "image": name}]
    pod = item(
        "v1",
        "Pod",
        f"shop/{name}-1",
        labels=labels,
        containers=containers,
        nodeName="n1",
        status={
            "phase": "Running",
            "podIP": "10.244.0.9",
            "conditions": [{"type": "Ready", "status": "True", "lastTransitionTime": LONG_AGO}],
        },
    )
    pod["metadata"]["ownerReferences"] = [{"apiVersion": "apps/v1", "kind": "Deployment", "name": name}]
    counts = dict.fromkeys(("replicas", "readyReplicas", "availableReplicas", "updatedReplicas"), replicas)
    template = {"metadata": {"labels": labels}, "spec": {"containers": containers}}
    return [
        item("v1", "Service", f"shop/{name}", selector=labels, ports=[{"port": 80, "targetPort": 8080}]),
        item(
            "apps/v1",
            "Deployment",
            f"shop/{name}",
            replicas=replicas,
            selector={"matchLabels": labels},
            template=template,
            status=counts,
        ),
        *[pod] * replicas,
    ]


class _Server(ThreadingHTTPServer):
    def finish_request(self, request, client_address):
        with contextlib.suppress(OSError):
            connection = self.context.wrap_socket(request, server_side=True) if self.context else request
            with connection:
                _Handler(connection, client_address, self)


class _Handler(BaseHTTPRequestHandler):
    def do_GET(self):
        self.server.requests.append((self.command, self.headers["Host"], self.path))
        status, headers, body = self.server.answer(self)
        self.send_response(status)
        for name, value in {"Content-Length": len(body), **headers}.items():
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(body)

    def do_POST(self):
        self.rfile.read(int(self.headers["Content-Length"]))
        self.do_GET()

    def log_message(self, *_words):
        pass


@dataclass(eq=False)
class Place:
    """A vantage point that reaches only the servers of the test. ports: on loopback, by address and port."""

    name: str
    names: dict = field(default_factory=dict)
    ports: dict = field(default_factory=dict)
    has_ipv6: bool = True

    def run(self, argv, **_how):
        if argv[0] == "getent":
            found = self.names.get(argv[-1], ())
            return Completed(tuple(argv), 0 if found else 2, "\n".join(found), "")
        return Completed(tuple(argv), 0 if self.has_ipv6 else 2, "", "")

    def dial(self, host, port, *, timeout=5.0):
        if (host, port) not in self.ports:
            raise ConnectionRefusedError(errno.ECONNREFUSED, "refused")
        return socket.create_connection(("127.0.0.1", self.ports[host, port]), timeout)


class World:
    """requests: all that the proxies have got, as method, host and path."""

    def __init__(self, authority, stack):
        self.authority, self._stack = authority, stack
        self.workstation = Place("the workstation", {WIKI: [PUBLIC]})
        self.pods, self.requests = {}, []

    def _serve(self, answer, context, requests):
        server = _Server(("127.0.0.1", 0), _Handler)
        server.answer, server.context, server.requests = answer, context, requests
        return self._stack.enter_context(serving(server))

    def proxy(self, answer, address=PUBLIC, port=443, *, names=("*.example.org",), days=60, by=None):
        context = (by or self.authority).server(*names, days=days) if port != 80 else None
        self.workstation.ports[address, port] = self._serve(answer, context, self.requests)

    def pod(self, answer, name="wiki"):
        self.pods[f"{name}-1"] = Place("a pod", ports={("127.0.0.1", 8080): self._serve(answer, None, [])})

    def visitor(self, **how):
        in_pod = (lambda pod: self.pods.get(pod.name, Place("a pod"))) if self.pods else None
        return WebsiteClient(self.workstation, self.authority.file, in_pod=in_pod, **how)

    def outcome(self, promise, *items, **how):
        return checks.check_requirement(checks.WebsiteSurvey(snapshot(*items), self.visitor(**how)), promise)


def said(outcome):
    """Return the causes of an outcome, each as object and reason."""
    return [f"{cause.object}: {cause.reason}{' (warning)' * cause.warning}" for cause in outcome.findings]
