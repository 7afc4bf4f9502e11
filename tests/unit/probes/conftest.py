"""Servers that answer, or fail in a chosen way, on loopback."""

import contextlib
import json
import socketserver
from collections.abc import Callable, Iterator
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any

import pytest

from clusterspec.probes.cluster.kubeapi import Api
from clusterspec.probes.vantage import LocalVantage
from tests.unit.probes.servers import Talk, Threaded, WebServer, serving

RECORDINGS = Path(__file__).parent / "recordings"


@pytest.fixture
def here() -> LocalVantage:
    return LocalVantage("here")


@pytest.fixture
def recording() -> Callable[[str], str]:
    """The text of a file of `recordings/`."""
    return lambda name: (RECORDINGS / name).read_text()


@pytest.fixture
def talking() -> Iterator[Callable[[Talk], int]]:
    """Start a server on loopback that treats each connection as asked; the port."""
    stops: list[Any] = []

    def start(talk: Talk) -> int:
        class Handler(socketserver.BaseRequestHandler):
            def handle(self) -> None:
                # Clients disconnect on purpose; socketserver would print a traceback into pytest's progress.
                with contextlib.suppress(OSError):
                    talk(self.request)

        context = serving(Threaded(("127.0.0.1", 0), Handler))
        stops.append(context)
        return context.__enter__()

    yield start
    for context in stops:
        context.__exit__(None, None, None)


@pytest.fixture
def web() -> Iterator[WebServer]:
    """A web server on loopback; a dict as body is sent as JSON, a callable gets the request's body."""
    known = WebServer()

    class Handler(BaseHTTPRequestHandler):
        protocol_version = "HTTP/1.1"

        def answer(self) -> None:
            body = self.rfile.read(int(self.headers.get("Content-Length") or 0))
            known.asked.append((self.command, self.path, dict(self.headers), body))
            missing = {"kind": "Status", "reason": "NotFound", "message": f"{self.path} not found"}
            status, reply = known.replies.get(self.path, (404, missing))
            reply = reply(body) if callable(reply) else reply
            data = reply if isinstance(reply, bytes) else json.dumps(reply).encode()
            self.send_response(status)
            length = len(data) + (1000 if data.endswith(b"<cut>") else 0)
            self.send_header("Content-Length", str(length))
            self.end_headers()
            self.wfile.write(data)
            self.close_connection = True

        do_GET = do_POST = do_PATCH = answer  # noqa: N815 - http.server's names

        def log_message(self, *_args: object) -> None:
            pass

    with serving(ThreadingHTTPServer(("127.0.0.1", 0), Handler)) as known.port:
        yield known


@pytest.fixture
def api(web: WebServer, tmp_path: Path) -> Api:
    """The API of a cluster, answered by `web`."""
    config = {
        "apiVersion": "v1",
        "kind": "Config",
        "clusters": [{"name": "c", "cluster": {"server": web.url}}],
        "users": [{"name": "u", "user": {"token": "s3cr3t"}}],
        "contexts": [{"name": "x", "context": {"cluster": "c", "user": "u"}}],
        "current-context": "x",
    }
    (tmp_path / "kubeconfig").write_text(json.dumps(config))
    return Api(tmp_path / "kubeconfig", LocalVantage("the workstation"), timeout=5)
