"""A simulated internet, which serves charts and manifests from a folder under every hostname.

Usage, in a network namespace of its own: python -m tests.products.throwaway.public.mirror INPUTS WORK
It exits when its input closes. INPUTS has charts/NAME-VERSION.tgz, files/HOST/PATH and git/OWNER+NAME. WORK has the
CA, Flux' install.yaml and wanted.txt, with a line "NAME VERSION" for each chart that an index must list.
"""

from __future__ import annotations

import hashlib
import json
import os
import re
import socketserver
import ssl
import subprocess
import sys
import threading
from functools import cache
from http import HTTPStatus
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from urllib.parse import unquote, urlsplit

import dns.message
import dns.rdatatype
import dns.rrset

from clusterspec.target import certificates
from tests.products.throwaway.production import RESOLVER
from tests.products.throwaway.public.substitution import Substitution

ADDRESS = "203.0.113.80"
LOG_FILE = "mirror.jsonl"
_ARCHIVE = re.compile(r"(.+?)-(v?\d+\.\d+\.\d+.*)\.tgz")
_VERSION = re.compile(r"v?\d+\.\d+\.\d+")
_MANIFEST_TYPE = "application/vnd.oci.image.manifest.v1+json"


def _parse_version(version: str) -> list[int]:
    return [*map(int, re.findall(r"\d+", version)[:3])]


class Mirror:
    """Finds the content of a URL. The log has lines of [kind, subject, detail]."""

    def __init__(self, inputs: Path, work: Path) -> None:
        self._inputs, self._work = inputs, work
        self._blobs: dict[str, bytes] = {}

    def log(self, kind: str, subject: str, detail: str = "") -> None:
        with (self._work / LOG_FILE).open("a") as log:
            log.write(json.dumps([kind, subject, detail]) + "\n")

    def _list_charts(self) -> dict[tuple[str, str], Path]:
        return {
            _ARCHIVE.fullmatch(file.name).groups(): file for file in (self._inputs / "charts").glob("*.tgz")
        }

    def _read_chart(self, name: str, version: str) -> bytes | None:
        """Return that version, or else the last one before it, or else the first."""
        files = {own: file for (chart, own), file in self._list_charts().items() if chart == name}
        if not files:
            return None
        ordered = sorted(files, key=_parse_version)
        earlier = [own for own in ordered if _parse_version(own) <= _parse_version(version)]
        chosen = earlier[-1] if earlier else ordered[0]
        self.log("chart", f"{name} {version}", chosen)
        return files[chosen].read_bytes()

    def _list_versions(self) -> set[tuple[str, str]]:
        wanted = (line.split() for line in (self._work / "wanted.txt").read_text().splitlines())
        return {*self._list_charts(), *map(tuple, wanted)}

    def _add_blob(self, media_type: str, content: bytes) -> dict:
        digest = f"sha256:{hashlib.sha256(content).hexdigest()}"
        self._blobs[digest] = content
        return {"mediaType": media_type, "digest": digest, "size": len(content)}

    def _read_registry(self, name: str, kind: str, reference: str) -> bytes | None:
        if reference.startswith("sha256:"):
            return self._blobs.get(reference)
        if kind == "tags":
            tags = sorted(version for chart, version in self._list_versions() if chart == name)
            return json.dumps({"name": name, "tags": tags}).encode() if tags else None
        if (chart := self._read_chart(name, reference)) is None:
            return None
        config = json.dumps({"name": name, "version": reference, "apiVersion": "v2"}).encode()
        manifest = {
            "schemaVersion": 2,
            "mediaType": _MANIFEST_TYPE,
            "config": self._add_blob("application/vnd.cncf.helm.config.v1+json", config),
            "layers": [self._add_blob("application/vnd.cncf.helm.chart.content.v1.tar+gzip", chart)],
        }
        return self._blobs[self._add_blob(_MANIFEST_TYPE, json.dumps(manifest).encode())["digest"]]

    def _build_index(self) -> bytes:
        entries = {}
        for name, version in sorted(self._list_versions()):
            entry = {"apiVersion": "v2", "name": name, "version": version, "urls": [f"{name}-{version}.tgz"]}
            entries.setdefault(name, []).append(entry)
        return json.dumps({"apiVersion": "v1", "entries": entries}).encode()

    def _read_file(self, host: str, path: str) -> bytes | None:
        file = self._inputs / "files" / host / path.lstrip("/")
        # Another release of the same download stands in for a missing one.
        others = sorted((self._inputs / "files").glob(_VERSION.sub("*", f"{host}{path}")))
        for candidate in (file, *reversed(others)) if ".." not in file.parts else ():
            if candidate.is_file():
                self.log("file", f"{host}{path}", str(candidate.relative_to(self._inputs)))
                return candidate.read_bytes()
        match = re.fullmatch(r"/([^/]+)/([^/]+)/(?:refs/\w+/)?(\w[^/]*)/(.+)", path)
        if match and host == "raw.githubusercontent.com":
            for revision in (match[3], "HEAD"):
                show = [
                    "git",
                    "-C",
                    self._inputs / f"git/{match[1]}+{match[2]}",
                    "show",
                    f"{revision}:{match[4]}",
                ]
                if content := subprocess.run(show, capture_output=True, check=False).stdout:
                    self.log("file", f"{host}{path}", revision)
                    return content
        return None

    def read(self, host: str, path: str) -> bytes | None:  # noqa: PLR0911
        """Return the content of a URL, or None."""
        if content := self._read_file(host, path):
            return content
        if path == "/v2/":
            return b"{}"
        if match := re.fullmatch(r"/v2/(?:.*/)?([^/]+)/(manifests|blobs|tags)/([^/]+)", path):
            return self._read_registry(*match.groups())
        if path.endswith("/index.yaml"):
            return self._build_index()
        if match := _ARCHIVE.fullmatch(path.rpartition("/")[2]):
            return self._read_chart(*match.groups())
        if match := re.fullmatch(r"/fluxcd/flux2/releases/(?:download/v2\.(\d+))?.*/install\.yaml", path):
            # The image's tag tells `Substitution` which defaults this release of Flux has.
            text, tag = (self._work / "install.yaml").read_text(), f"kustomize-controller:v1.{match[1] or 9}."
            return text.replace("kustomize-controller:v1.9.", tag).encode()
        return None

    def run_git(self, path: str, variables: dict[str, str], body: bytes) -> tuple[str, bytes] | None:
        """Return the content type and the body for a request of Git's protocol, or None."""
        match = re.fullmatch(r"/([^/]+)/([^/]+?)(?:\.git)?/(info/refs|git-upload-pack)", path)
        if not (match and (self._inputs / f"git/{match[1]}+{match[2]}").exists()):
            return None
        environment = variables | {
            "PATH": os.environ["PATH"],
            "GIT_PROJECT_ROOT": str(self._inputs / "git"),
            "GIT_HTTP_EXPORT_ALL": "1",
            "PATH_INFO": f"/{match[1]}+{match[2]}/{match[3]}",
        }
        output = subprocess.run(
            ["git", "http-backend"], input=body, env=environment, capture_output=True, check=False
        )
        content_type = "advertisement" if match[3] == "info/refs" else "result"
        return f"application/x-git-upload-pack-{content_type}", output.stdout.partition(b"\r\n\r\n")[2]


class _DnsHandler(socketserver.BaseRequestHandler):
    def handle(self) -> None:
        packet, udp_socket = self.request
        query = dns.message.from_wire(packet)
        response, question = dns.message.make_response(query), query.question[0]
        if question.rdtype == dns.rdatatype.A:
            response.answer.append(dns.rrset.from_text(question.name, 300, "IN", "A", ADDRESS))
        udp_socket.sendto(response.to_wire(), self.client_address)


def _create_handler(mirror: Mirror, substitution: Substitution) -> type[BaseHTTPRequestHandler]:
    class Handler(BaseHTTPRequestHandler):
        protocol_version = "HTTP/1.1"

        def _read_body(self) -> bytes:
            if self.headers.get("Transfer-Encoding") != "chunked":
                return self.rfile.read(int(self.headers.get("Content-Length", 0)))
            body = b""
            while size := int(self.rfile.readline(), 16):
                body += self.rfile.read(size + 2)[:-2]
            self.rfile.readline()
            return body

        def do_GET(self) -> None:
            url, body, host = urlsplit(self.path), self._read_body(), self.headers["Host"]
            variables = {
                "REQUEST_METHOD": self.command,
                "QUERY_STRING": url.query,
                "CONTENT_TYPE": self.headers.get("Content-Type", ""),
                "HTTP_CONTENT_ENCODING": self.headers.get("Content-Encoding", ""),
                "GIT_PROTOCOL": self.headers.get("Git-Protocol", ""),
            }
            content_type = _MANIFEST_TYPE if re.match("/v2/.*/manifests/", url.path) else "application/json"
            if url.path == "/admission":
                review = json.loads(body)
                review["response"] = substitution.review(review.pop("request"))
                content = json.dumps(review).encode()
            elif found := mirror.run_git(url.path, variables, body):
                content_type, content = found
            elif (content := mirror.read(host, unquote(url.path))) is None:
                mirror.log("missing", f"{host}{url.path}")
            self.send_response(HTTPStatus.NOT_FOUND if content is None else HTTPStatus.OK)
            content = content or b""
            self.send_header("Content-Type", content_type)
            self.send_header("Content-Length", str(len(content)))
            self.send_header("Docker-Content-Digest", f"sha256:{hashlib.sha256(content).hexdigest()}")
            self.end_headers()
            self.wfile.write(b"" if self.command == "HEAD" else content)

        do_HEAD = do_POST = do_GET  # noqa: N815

        def log_message(self, *_arguments: object) -> None:
            """Log only what is missing."""

    return Handler


def serve(inputs: Path, work: Path) -> None:
    """Start DNS, HTTP and HTTPS in the background."""

    @cache
    def create_context(host: str) -> ssl.SSLContext:
        base = work / f"host-{hashlib.sha256(host.encode()).hexdigest()}"
        certificates.issue_certificate(work / "ca", base, "mirror", serves=(host,))
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(base.with_suffix(".crt"), base.with_suffix(".key"))
        return context

    def choose_context(connection: ssl.SSLSocket, host: str | None, _default: ssl.SSLContext) -> None:
        with lock:
            connection.context = create_context(host or ADDRESS)

    mirror, lock = Mirror(inputs, work), threading.Lock()
    substitution = Substitution((work / "ca.crt").read_text(), lambda *images: mirror.log("image", *images))
    handler = _create_handler(mirror, substitution)
    plain, secure = (ThreadingHTTPServer((ADDRESS, port), handler) for port in (80, 443))
    default = create_context(ADDRESS)
    default.sni_callback = choose_context
    secure.socket = default.wrap_socket(secure.socket, server_side=True, do_handshake_on_connect=False)
    secure.socket.listen(128)
    for server in (plain, secure, socketserver.UDPServer((RESOLVER, 53), _DnsHandler)):
        threading.Thread(target=server.serve_forever, args=(60,), daemon=True).start()


if __name__ == "__main__":
    serve(Path(sys.argv[1]), Path(sys.argv[2]))
    sys.stdout.write("ready\n")
    sys.stdout.flush()
    sys.stdin.read()
