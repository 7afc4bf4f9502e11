"""Serve one Git repository read-only over smart HTTP, which Flux and Argo CD both need, and the admission webhook.

Both share a port, so a call of the webhook proves the route to the repository.
The server is a separate program, because it outlives a run with ``--keep``.
It prints its port, and exits when the repository is removed, or when its input closes and the cluster is not kept.
"""

import gzip
import json
import os
import socket
import ssl
import subprocess
import sys
import threading
from http import HTTPStatus
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any

from clusterspec.bootstrap.throwaway.cluster import admission

PATH_VARIABLE = "CLUSTERSPEC_GIT_PATH"
"""The environment variable with the repository's unguessable URL path."""
WEBHOOKS = ("mutating", "validating")
"""The last parts of the webhook's URL paths."""
CERTIFICATE = "webhook"
"""The stem of the certificate and the key in the workspace."""
_MAX_REQUEST_BYTES = 8 * 2**20
_TLS_HANDSHAKE = b"\x16"
_POLL_SECONDS = 2.0


class _Handler(BaseHTTPRequestHandler):
    timeout = 60

    def setup(self) -> None:
        self.request.settimeout(self.timeout)
        if self.request.recv(1, socket.MSG_PEEK) == _TLS_HANDSHAKE:
            context, stem = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER), Path(sys.argv[1]).with_name(CERTIFICATE)
            context.load_cert_chain(f"{stem}.crt", f"{stem}.key")
            self.request = context.wrap_socket(self.request, server_side=True)
        super().setup()

    def do_GET(self) -> None:
        if self._matches("/info/refs?service=git-upload-pack"):
            references = self._upload_pack(b"", "--advertise-refs")
            self._respond(
                "x-git-upload-pack-advertisement", b"001e# service=git-upload-pack\n0000" + references
            )

    def do_POST(self) -> None:
        webhook = self.path.partition("?")[0].removeprefix(f"{os.environ[PATH_VARIABLE]}/")
        if webhook in WEBHOOKS:
            review, folder = json.loads(self._read_body()), Path(sys.argv[1]).parent
            response = admission.review(review.pop("request"), folder, may_change=webhook == "mutating")
            self._respond("json", json.dumps(review | {"response": response}).encode())
        elif self._matches("/git-upload-pack"):
            request = self._read_body()
            is_compressed = self.headers.get("Content-Encoding") == "gzip"
            pack = self._upload_pack(gzip.decompress(request) if is_compressed else request)
            self._respond("x-git-upload-pack-result", pack)

    def _matches(self, suffix: str) -> bool:
        if not (is_match := self.path == f"{os.environ[PATH_VARIABLE]}{suffix}"):
            self.send_error(HTTPStatus.NOT_FOUND)
        return is_match

    def _read_body(self) -> bytes:
        if self.headers.get("Transfer-Encoding") != "chunked":
            return self.rfile.read(min(int(self.headers.get("Content-Length", 0)), _MAX_REQUEST_BYTES))
        body = b""
        while (size := int(self.rfile.readline(), 16)) and len(body) + size <= _MAX_REQUEST_BYTES:
            body += self.rfile.read(size)
            self.rfile.readline()
        self.rfile.readline()
        return body

    def _upload_pack(self, request: bytes, *options: str) -> bytes:
        command = ["git", "upload-pack", "--stateless-rpc", *options, sys.argv[1]]
        return subprocess.run(command, input=request, capture_output=True, check=False).stdout

    def _respond(self, kind: str, body: bytes) -> None:
        self.send_response(HTTPStatus.OK)
        self.send_header("Content-Type", f"application/{kind}")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, format: str, *args: Any) -> None:  # noqa: A002 - the name in the base class
        """Log nothing."""


class _Server(ThreadingHTTPServer):
    request_queue_size = 256  # a bootstrap creates many pods at once


def _serve(repository: Path, kept_marker: Path, address: str) -> None:
    server = _Server((address, 0), _Handler)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    sys.stdout.write(f"{server.server_address[1]}\n")
    sys.stdout.flush()
    sys.stdin.read()
    while repository.exists() and kept_marker.exists():
        threading.Event().wait(_POLL_SECONDS)


if __name__ == "__main__":
    _serve(Path(sys.argv[1]), Path(sys.argv[2]), sys.argv[3])
