"""Endless, compressed and deeply nested responses, read by a process whose memory is capped."""

import json
import subprocess
import sys
import zlib
from contextlib import suppress
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import pytest

from tests.unit.probes.servers import serving

pytestmark = pytest.mark.skipif(sys.platform != "linux", reason="only Linux enforces RLIMIT_AS")

MIB = 2**20
CLIENT = """
import functools, inspect, json, os, resource, sys
from pathlib import Path
from clusterspec.nightly import delivery
from clusterspec.probes.cluster.kubeapi import Api
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.vantage import LocalVantage
from clusterspec.probes.web import bodies, http, pages

url, here = sys.argv[1], LocalVantage("here")
api = Api(Path(sys.argv[2]), here)
assert inspect.signature(http.get).parameters["max_bytes"].default == bodies.MAX_BULK_BYTES
bodies.MAX_BULK_BYTES = 32 * 2**20
get = functools.partial(http.get, here, timeout=300, max_bytes=bodies.MAX_BULK_BYTES)
used = int(Path("/proc/self/statm").read_text().split()[0]) * os.sysconf("SC_PAGE_SIZE")
resource.setrlimit(resource.RLIMIT_AS, (used + 256 * 2**20,) * 2)
checks = {
    "status of an endless body": lambda: get(f"{url}/endless").status,
    "header of a gzip bomb": lambda: get(f"{url}/bomb").headers["content-encoding"],
    "text of a gzip bomb": lambda: get(f"{url}/bomb").text,
    "text of a doubly compressed body": lambda: get(f"{url}/double").text,
    "redirect with an endless body": lambda: pages.follow(here, f"{url}/redirect", timeout=300).response.text,
    "deep JSON": lambda: get(f"{url}/deep").json(),
    "session": lambda: http.session(here, timeout=300).get(f"{url}/bomb").text,
    "streaming session": lambda: http.session(here, timeout=300).get(f"{url}/redirect", stream=True).text,
    "Kubernetes API": lambda: api.get("pods", "/bomb"),
    "chunked gzip list": lambda: api.get("pods", "/chunked"),
    "deep Kubernetes object": lambda: api.get("pods", "/deep"),
    "notification": lambda: delivery.request_once("POST", f"{url}/redirect").text,
}
results = {}
for name, check in checks.items():
    try:
        results[name] = str(check())[:100]
    except CannotObserve as error:
        results[name] = f"unknown: {error.because}"
print(json.dumps(results))
"""
TOO_LARGE, TOO_DEEP = (
    "unknown: its body is larger than the limit of {} MiB",
    "unknown: its JSON is nested deeper than the limit of 100 levels",
)
EXPECTED = {
    "status of an endless body": "200",
    "header of a gzip bomb": "gzip",
    "text of a gzip bomb": TOO_LARGE.format(32),
    "text of a doubly compressed body": TOO_LARGE.format(32),
    "redirect with an endless body": "arrived",
    "deep JSON": TOO_DEEP,
    "session": TOO_LARGE.format(32),
    "streaming session": TOO_LARGE.format(32),
    "Kubernetes API": TOO_LARGE.format(32),
    "chunked gzip list": "{'items': []}",
    "deep Kubernetes object": TOO_DEEP,
    "notification": "arrived",
}


def build_gzip_bomb():
    """Return the start of a gzip stream of 1 GiB. After a full flush, a compressed block can be repeated."""
    compressor = zlib.compressobj(wbits=31)
    first, block = (compressor.compress(bytes(MIB)) + compressor.flush(zlib.Z_FULL_FLUSH) for _ in range(2))
    return first + block * 1023


class Handler(BaseHTTPRequestHandler):
    def do_GET(self):
        status, headers, body = self.server.responses[self.path]
        self.send_response(status)
        for header in headers.items():
            self.send_header(*header)
        self.end_headers()
        with suppress(OSError):
            self.wfile.write(body or b"")
            while body is None:
                self.wfile.write(bytes(MIB))

    do_POST = do_GET  # noqa: N815 - named by http.server

    def log_message(self, *_):
        pass


def test_no_response_exhausts_the_memory_or_the_stack(tmp_path):
    server, bomb = ThreadingHTTPServer(("127.0.0.1", 0), Handler), build_gzip_bomb()
    compressed = zlib.compress(b'{"items": []}', wbits=31)
    chunked = b"%x\r\n%s\r\n0\r\n\r\n" % (len(compressed), compressed)
    server.responses = {
        "/endless": (200, {}, None),
        "/bomb": (200, {"Content-Encoding": "gzip"}, bomb),
        "/double": (200, {"Content-Encoding": "gzip, gzip"}, zlib.compress(bomb, wbits=31)),
        "/chunked": (200, {"Content-Encoding": "gzip", "Transfer-Encoding": "chunked"}, chunked),
        "/redirect": (307, {"Location": "/target"}, None),
        "/target": (200, {}, b"arrived"),
        "/deep": (200, {}, b'{"a":' * 100_000 + b"1" + b"}" * 100_000),
    }
    with serving(server) as port:
        url, kubeconfig = f"http://127.0.0.1:{port}", tmp_path / "config"
        document = {
            "current-context": "test",
            "contexts": [{"name": "test", "context": {"cluster": "test"}}],
            "clusters": [{"name": "test", "cluster": {"server": url}}],
        }
        kubeconfig.write_text(json.dumps(document))
        # Each further arena of glibc's allocator reserves 64 MiB of address space.
        environment = {"MALLOC_ARENA_MAX": "1", "HOME": str(tmp_path)}
        client = subprocess.run(
            [sys.executable, "-c", CLIENT, url, kubeconfig],
            env=environment,
            capture_output=True,
            text=True,
            check=False,
        )
    assert client.returncode == 0, client.stderr
    assert json.loads(client.stdout) == EXPECTED
