"""Small API servers on loopback that have an identity, and kubeconfigs that lead to them."""

import base64
import json
import ssl
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field
from email.message import Message
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any

import yaml

from tests.unit.probes.servers import DECADES, Authority, serving

SYSTEM = "/api/v1/namespaces/kube-system"


@dataclass
class Cluster:
    """first: answers (status, headers, body) that come before the usual ones."""

    name: str
    authority: Authority
    url: str = ""
    first: list[tuple[int, dict[str, str], dict[str, Any]]] = field(default_factory=list)
    answers: dict[str, Any] = field(default_factory=dict)
    asked: list[tuple[str, Message]] = field(default_factory=list)
    certificates: list[Any] = field(default_factory=list)

    @property
    def entry(self) -> dict[str, Any]:
        data = base64.b64encode(self.authority.file.read_bytes()).decode()
        return {"server": self.url, "certificate-authority-data": data}

    @property
    def tokens(self) -> list[str]:
        return [(headers["Authorization"] or "").removeprefix("Bearer ") for _, headers in self.asked]


@contextmanager
def running(folder: Path, name: str) -> Iterator[Cluster]:
    made = Cluster(name, Authority.made(folder, name, DECADES))
    made.answers = {"/version": {"gitVersion": "v1.36.3"}, SYSTEM: {"metadata": {"uid": name}}}

    class Page(BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            # Some builds of kubectl ask for the version first.
            if not self.path.startswith("/version?"):
                made.asked.append((self.path, self.headers))
            made.certificates.append(self.connection.getpeercert())
            usual = made.answers.get(self.path.partition("?")[0])
            status, headers, body = made.first.pop(0) if made.first else (200 if usual else 404, {}, usual)
            data = json.dumps(body).encode()
            self.send_response(status)
            for each in {"Content-Length": str(len(data)), **headers}.items():
                self.send_header(*each)
            self.end_headers()
            self.wfile.write(data)

        def log_message(self, *_: object) -> None:
            pass

    server = ThreadingHTTPServer(("127.0.0.1", 0), Page)
    context: ssl.SSLContext = made.authority.server("127.0.0.1")
    context.load_verify_locations(made.authority.file)
    context.verify_mode = ssl.CERT_OPTIONAL
    server.socket = context.wrap_socket(server.socket, server_side=True)
    with serving(server) as port:
        made.url = f"https://127.0.0.1:{port}"
        yield made


def write(file: Path, *clusters: Cluster, user: dict[str, Any] | None = None, **more: Any) -> Path:
    """A context for each cluster, of which the first is current. more: keys of the clusters, with _ for -."""
    keys = {key.replace("_", "-"): value for key, value in more.items()}
    document = {
        "apiVersion": "v1",
        "kind": "Config",
        "clusters": [{"name": each.name, "cluster": each.entry | keys} for each in clusters],
        "contexts": [
            {"name": each.name, "context": {"cluster": each.name, "user": each.name}} for each in clusters
        ],
        "current-context": clusters[0].name,
        "users": [
            {"name": each.name, "user": user or {"token": f"token-of-{each.name}"}} for each in clusters
        ],
    }
    file.parent.mkdir(parents=True, exist_ok=True)
    file.write_text(yaml.safe_dump(document))
    return file
