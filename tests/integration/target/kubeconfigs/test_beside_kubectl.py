"""Every client connects where the real kubectl does. All servers and proxies listen on loopback."""

import base64
import contextlib
import gzip
import hashlib
import json
import os
import select
import socket
import threading
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import pytest
from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization

from clusterspec import cli
from clusterspec.core import paths
from clusterspec.probes.cluster import labs, request_timeout
from clusterspec.probes.cluster.forwarding import Forwarded
from clusterspec.probes.cluster.kubeapi import Api
from clusterspec.probes.network import proxy_variables
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.vantage import LocalVantage
from tests.integration.target.kubeconfigs.test_requests import proxy as serve_simple_proxy
from tests.unit.probes.servers import DECADES, Authority, serving
from tests.unit.target.kubeconfigs.clusters import Cluster, write
from tests.unit.target.kubeconfigs.test_labs import LAB, authority_of, encoded

HERE = LocalVantage("here")
PODS, ITEMS = "/api/v1/pods", [{"name": "wiki"}]
HOST = "0.0.0.0"
_WEBSOCKET_GUID = "258EAFA5-E914-47DA-95CA-C5AB0DC85B11"


@dataclass
class Server(Cluster):
    """An API server or a CONNECT proxy. `first` holds the errors that it returns first."""

    port: int = 0
    delay_seconds: float = 0
    stopped: threading.Event = field(default_factory=threading.Event)


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def handle(self):
        with contextlib.suppress(OSError):  # a client that times out just disconnects
            super().handle()

    def respond(self, status, headers, body=b""):
        self.send_response(status)
        for header in {"Content-Length": len(body), **headers}.items():
            self.send_header(*header)
        self.end_headers()
        self.wfile.write(body)

    def do_GET(self):
        state, body = self.server.state, json.dumps({"items": ITEMS}).encode()
        if self.path.startswith("/version?"):  # some builds of kubectl request this first
            self.respond(404, {})
            return
        state.asked.append((self.path, self.headers))
        state.stopped.wait(state.delay_seconds)
        if state.first:
            self.respond(*state.first.pop(0))
        elif key := self.headers["Sec-WebSocket-Key"]:
            digest = hashlib.sha1((key + _WEBSOCKET_GUID).encode(), usedforsecurity=False).digest()
            headers = {
                "Upgrade": "websocket",
                "Connection": "Upgrade",
                "Sec-WebSocket-Accept": base64.b64encode(digest).decode(),
                "Sec-WebSocket-Protocol": self.headers["Sec-WebSocket-Protocol"],
            }
            self.respond(101, headers)
            self.wfile.write(b"\x82\3\0P\0\x82\6\0hello")  # two frames in one TLS record
        elif self.headers["Accept-Encoding"] == "gzip":
            self.respond(200, {"Content-Encoding": "gzip"}, gzip.compress(body))
        else:
            self.respond(200, {}, body)

    def do_CONNECT(self):
        state, self.close_connection = self.server.state, True
        state.asked.append((self.path, self.headers))
        if state.first:
            self.respond(*state.first[0])
            return
        with socket.create_connection(("127.0.0.1", int(self.path.rpartition(":")[2]))) as upstream:
            self.respond(200, {})
            peers = {self.connection: upstream, upstream: self.connection}
            while data := (readable := select.select(peers, [], [])[0][0]).recv(65536):
                peers[readable].sendall(data)

    def log_message(self, *_):
        pass


@contextlib.contextmanager
def serve(ca, scheme="https", host=HOST):
    listener = ThreadingHTTPServer(("127.0.0.1", 0), Handler)
    listener.state = state = Server("home", ca)
    if scheme == "https":
        context = ca.server(HOST, "127.0.0.1")
        listener.socket = context.wrap_socket(listener.socket, server_side=True)
    with serving(listener) as state.port:
        state.url = f"{scheme}://{host}:{state.port}"
        try:
            yield state
        finally:
            state.stopped.set()


@pytest.fixture(autouse=True)
def clean_environment(monkeypatch):
    for name in (*proxy_variables.NAMES, "NO_PROXY", "no_proxy", request_timeout.ENV_VARIABLE):
        monkeypatch.delenv(name, raising=False)


@pytest.fixture
def server(home):
    with serve(Authority.made(home, "home", DECADES)) as state:
        yield state


@pytest.fixture
def proxy(server, request):
    with serve(server.authority, getattr(request, "param", "http"), "127.0.0.1") as state:
        yield state


@pytest.fixture
def config(home, server):
    return write(home / "config", server)


def list_with_kubectl(config, *options):
    process = HERE.run(("kubectl", f"--kubeconfig={config}", *options, "get", "--raw", PODS), timeout=120)
    if process.returncode:
        raise CannotObserve("the pods", "kubectl", process.stderr)
    assert json.loads(process.stdout)["items"] == ITEMS


def list_with_api(config, **options):
    assert Api(config, HERE, **options).list("the pods", PODS) == ITEMS


def list_with_official_client(config):
    api = Api(config, HERE)
    assert json.loads(api.client.rest_client.request("GET", api.server + PODS).read())["items"] == ITEMS


def forward_port(config):
    with Forwarded(Api(config, HERE), "wiki", "wiki").dial("", 80, timeout=60) as sock:
        assert sock.recv(5) == b"hello"


CLIENTS = (list_with_kubectl, list_with_api, list_with_official_client, forward_port)


@pytest.mark.parametrize(
    ("variables", "is_proxied"),
    [
        ("HTTPS_PROXY=http://{proxy}", True),
        ("HTTPS_PROXY= https_proxy={proxy}", True),
        ("HTTPS_PROXY={proxy} https_proxy=127.0.0.1:{port}", True),
        ("HTTP_PROXY={proxy} ALL_PROXY={proxy}", False),
        ("HTTPS_PROXY={proxy} NO_PROXY=*", False),
        ("HTTPS_PROXY={proxy} no_proxy=wiki,0.0.0.0/8", False),
        ("HTTPS_PROXY={proxy} NO_PROXY=0.0.0.0:{port}", False),
        ("HTTPS_PROXY={proxy} NO_PROXY=0.0.0.0:1 no_proxy=*", True),
    ],
)
def test_proxy_variables_are_interpreted_as_by_kubectl(
    config, server, proxy, monkeypatch, variables, is_proxied
):
    for assignment in variables.format(proxy=f"127.0.0.1:{proxy.port}", port=server.port).split():
        monkeypatch.setenv(*assignment.split("="))
    for connect in CLIENTS:
        proxy.asked.clear()
        connect(config)
        assert bool(proxy.asked) == is_proxied, connect


@pytest.mark.parametrize("proxy", ["http", "https"], indirect=True)
def test_only_the_proxy_receives_its_password(config, server, proxy, monkeypatch):
    monkeypatch.setenv("HTTPS_PROXY", proxy.url.replace("//", "//me:p%40%E2%82%AC@"))
    for connect in CLIENTS:
        proxy.asked.clear()
        connect(config)
        headers = proxy.asked[-1][1]
        assert base64.b64decode(headers["Proxy-Authorization"].split()[1]).decode() == "me:p@€"
        assert "Authorization" not in headers
        assert "Proxy-Authorization" not in server.asked[-1][1]


@pytest.mark.parametrize("scheme", ["socks5", "socks5h"])
def test_socks_proxy_is_used_with_its_credentials(config, monkeypatch, scheme):
    received = []
    with serve_simple_proxy(scheme, received) as url:
        monkeypatch.setenv("HTTPS_PROXY", url)
        for connect in CLIENTS:
            received.clear()
            connect(config)
            assert b"\2me\4p@ss" in received[-1]


def test_proxy_url_overrides_the_variables(home, server, proxy, monkeypatch):
    monkeypatch.setenv("HTTPS_PROXY", server.url)
    monkeypatch.setenv("NO_PROXY", "*")
    for connect in CLIENTS:
        proxy.asked.clear()
        connect(write(home / "config", server, proxy_url=proxy.url))
        assert proxy.asked


def test_cluster_exempt_from_the_proxy_is_reached_directly_at_every_address(home, server, proxy, monkeypatch):
    monkeypatch.setenv("HTTPS_PROXY", proxy.url)
    config = write(home / "config", server, server=f"https://127.0.0.1:{server.port}")
    for connect in CLIENTS:
        connect(config)
    list_with_api(config, address=f"{HOST}:{server.port}")
    assert proxy.asked == []


def test_refusing_proxy_is_named_without_its_password(config, proxy, monkeypatch):
    monkeypatch.setenv("HTTPS_PROXY", proxy.url.replace("//", "//me:hush@"))
    proxy.first.append((407, {}))
    for connect in (list_with_kubectl, forward_port, list_with_api):
        with pytest.raises(CannotObserve, match="Proxy Authentication Required") as error:
            connect(config)
        assert "hush" not in str(error.value)
    assert f"through the proxy 127.0.0.1:{proxy.port}, set by HTTPS_PROXY" in str(error.value)


@pytest.mark.parametrize(
    "url", ["ftp://me:hush@127.0.0.1", "me:hush/@127.0.0.1", "me:1#hush@127.0.0.1", "http://"]
)
def test_invalid_proxy_url_is_an_error_that_hides_the_password(config, monkeypatch, url):
    monkeypatch.setenv("HTTPS_PROXY", url)
    with pytest.raises(CannotObserve, match=r"HTTPS_PROXY (is not a valid URL|has no known scheme)") as error:
        Api(config, HERE)
    assert "hush" not in str(error.value)


def test_lab_never_uses_a_proxy(home, server, proxy, monkeypatch):
    monkeypatch.setenv("HTTPS_PROXY", proxy.url)
    monkeypatch.setattr(labs, "_is_in_lab_namespace", lambda _lab: True)
    lab = {"certificate_authority_data": encoded(authority_of(LAB, home)), "insecure_skip_tls_verify": True}
    for connect in CLIENTS[1:]:
        connect(write(home / "config", server, **lab))
        connect(write(home / "config", server, **lab, proxy_url=proxy.url))
    assert proxy.asked == []


def create_intermediate(root, name):
    ca = Authority.made(root.folder, name, DECADES)
    original = ca.certificate
    certificate = x509.CertificateBuilder(
        root.certificate.subject,
        original.subject,
        ca.key.public_key(),
        original.serial_number,
        original.not_valid_before_utc,
        original.not_valid_after_utc,
        list(original.extensions),
    ).sign(root.key, hashes.SHA256())
    ca.file.write_bytes(certificate.public_bytes(serialization.Encoding.PEM))
    return Authority(certificate, ca.key, ca.folder, ca.file, ca.age)


def test_intermediate_ca_is_trusted_but_its_sibling_is_not(home):
    root = Authority.made(home, "root", DECADES)
    with serve(create_intermediate(root, "cluster")) as server:
        for connect in CLIENTS:
            connect(write(home / "config", server))
        server.authority = create_intermediate(root, "sibling")
        for connect in (list_with_kubectl, list_with_api, forward_port):
            with pytest.raises(CannotObserve, match=r"unknown authority|not trusted"):
                connect(write(home / "config", server))


@pytest.mark.parametrize(
    ("status", "retry_after", "error_count", "request_count"),
    [(429, "0", 2, 3), (503, "1", 1, 2), (500, "0", 20, 11), (503, "soon", 1, 1), (403, "0", 1, 1)],
)
def test_retry_after_is_honored_as_by_kubectl(
    config, server, status, retry_after, error_count, request_count
):
    for connect in CLIENTS[:2]:
        server.asked, server.first = [], [(status, {"Retry-After": retry_after})] * error_count
        with contextlib.nullcontext() if request_count > error_count else pytest.raises(CannotObserve):
            connect(config)
        assert len(server.asked) == request_count, connect


@pytest.mark.parametrize("is_disabled", [False, True])
def test_gzip_is_requested_unless_the_kubeconfig_disables_compression(home, server, is_disabled):
    for connect in CLIENTS[:3]:
        connect(write(home / "config", server, disable_compression=is_disabled))
        assert (server.asked[-1][1]["Accept-Encoding"] != "gzip") == is_disabled, connect


def test_range_request_is_not_compressed(config, server):
    Api(config, HERE).request("GET", PODS, what="the pods", extra={"Range": "bytes=0-0"})
    assert server.asked[-1][1]["Accept-Encoding"] == "identity"


def test_user_agent_names_clusterspec_and_its_version(config, server):
    for connect in CLIENTS:
        connect(config)
    products = [headers["User-Agent"].split()[0] for _, headers in server.asked]
    assert products[0].startswith("kubectl")
    assert products[1:] == [f"clusterspec/{paths.read_release()}"] * 3


def test_slow_list_succeeds_by_default(config, server):
    server.delay_seconds = 12
    with ThreadPoolExecutor() as pool:
        list(pool.map(lambda connect: connect(config), CLIENTS[:2]))
    assert len(server.asked) == 2


@pytest.mark.parametrize("timeout", ["0", "90", "1m30s"])
def test_request_timeout_accepts_the_same_formats_as_kubectl(config, server, timeout):
    server.delay_seconds = 0.2
    list_with_kubectl(config, f"--request-timeout={timeout}")
    with request_timeout.override_timeout(timeout):
        list_with_api(config)
        assert request_timeout.resolve_limits(request_timeout.unless_overridden(10)).read >= 90
        assert request_timeout.resolve_limits(3).read == 3


@pytest.mark.parametrize(
    ("timeout", "status", "message"), [("1s", 2, "no answer within 1"), ("soon", 4, "not a time")]
)
def test_expired_or_invalid_request_timeout_is_reported(
    config, server, home, capfd, monkeypatch, timeout, status, message
):
    monkeypatch.chdir(home)
    server.delay_seconds = 600
    with pytest.raises(CannotObserve, match=r"(?i)timeout|deadline"):
        list_with_kubectl(config, f"--request-timeout={timeout}")
    assert cli.main(["check", f"--kubeconfig={config}", f"--request-timeout={timeout}"]) == status
    assert message in " ".join("".join(capfd.readouterr()).split())
    assert request_timeout.ENV_VARIABLE not in os.environ


@pytest.mark.parametrize(
    ("path", "seconds"),
    [
        ("namespaces/proxy/pods/log", 60),
        ("namespaces/a/pods/b/log?tailLines=9", 10),
        ("nodes/a/proxy/stats", 10),
    ],
)
def test_requests_to_nodes_keep_a_short_timeout(path, seconds):
    assert request_timeout.choose_default_limits("GET", f"/api/v1/{path}").read == seconds
