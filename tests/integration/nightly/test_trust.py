"""Every channel trusts the CAs that the probes trust, and no others. No reply of a server is quoted."""

import socketserver
import ssl
import subprocess
import threading
from contextlib import ExitStack
from http.server import BaseHTTPRequestHandler
from types import SimpleNamespace

import pytest

from clusterspec.nightly import bucket, delivery, heartbeat, issues, notifications
from clusterspec.target.inventory import Bucket, Heartbeat, Issues
from clusterspec.target.private_ca import trust_ca
from clusterspec.target.secret import Secret

TOKEN = "pu5h9a8b7c6dtok"


class Web(BaseHTTPRequestHandler):
    def do_GET(self):
        self.rfile.read(int(self.headers.get("Content-Length", 0)))
        self.server.requests.append(self.path)
        self.wfile.write(self.server.reply.encode())

    do_POST = do_PUT = do_GET  # noqa: N815


class Mail(socketserver.StreamRequestHandler):
    def handle(self):
        self.wfile.write(b"220 mail\r\n")
        for line in self.rfile:
            if line.upper().startswith(b"DATA"):
                self.wfile.write(b"354 go on\r\n")
                self.server.requests.append(b"".join(iter(self.rfile.readline, b".\r\n")))
            self.wfile.write(b"221 bye\r\n" if line.upper().startswith(b"QUIT") else b"250 OK\r\n")


def reply(status="200 OK", body="", header='ETag: "1"'):
    return f"HTTP/1.1 {status}\r\n{header}\r\nContent-Length: {len(body)}\r\nConnection: close\r\n\r\n{body}"


def ping(kind):
    return lambda host: heartbeat.send_initial_result(
        Heartbeat(kind, f"https://{host}", "key"), Secret("key", TOKEN), "installed"
    )


def notify(url):
    return lambda host: notifications.send(Secret("phone", url.format(host)), "title", "body")


def list_issues(host):
    issues.find_open_issues(Issues(f"https://{host}", "ops/home", "key"), Secret("key", TOKEN), "title")


def upload(host):
    config = SimpleNamespace(
        read_credential=lambda name: Secret(name, TOKEN),
        inventory=SimpleNamespace(cluster=SimpleNamespace(name="home")),
    )
    bucket.upload_test_object(config, Bucket(f"https://{host}", "reports", "access", "secret"))


WEB_CHANNELS = {
    "healthchecks": (ping("healthchecks"), "OK"),
    "gatus": (ping("gatus"), ""),
    "uptime-kuma": (ping("uptime-kuma"), '{"ok": true}'),
    "issues": (list_issues, "[]"),
    "bucket": (upload, ""),
    "webhook": (notify(f"jsons://{{}}/{TOKEN}"), ""),
}
CHANNELS = {
    **WEB_CHANNELS,
    "mail": (notify("mailtos://{}?mode=ssl&from=a@example.org&to=b@example.org"), None),
}


@pytest.fixture(scope="module")
def pki(tmp_path_factory):
    """CAs as `openssl req -x509` makes them, without keyUsage, and certificates without key identifiers."""
    folder, key = tmp_path_factory.mktemp("pki"), "-newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes"
    commands = [f"req -x509 {key} -keyout {ca}.key -out {ca}.pem -subj /CN={ca}" for ca in ("ca", "stranger")]
    commands.append(f"req {key} -keyout leaf.key -out leaf.csr -subj /CN=monitor")
    for name, ca, address in (("good", "ca", 1), ("untrusted", "stranger", 1), ("wrong-host", "ca", 2)):
        (folder / f"{name}.ext").write_text(
            f"subjectAltName=IP:127.0.0.{address}\nauthorityKeyIdentifier=none\nsubjectKeyIdentifier=none\n"
        )
        commands.append(
            f"x509 -req -in leaf.csr -CA {ca}.pem -CAkey {ca}.key -extfile {name}.ext -out {name}.pem"
        )
    for command in commands:
        subprocess.run(["openssl", *command.split()], cwd=folder, check=True, capture_output=True)
    return folder


@pytest.fixture
def deliver(pki, monkeypatch):
    """Send through a channel to a new server. Return the errors, and the requests that arrived."""
    monkeypatch.setenv("no_proxy", "127.0.0.1")
    for module in (delivery, bucket):
        monkeypatch.setattr(module, "RETRY_POLICY", delivery.RETRY_POLICY.new(total=0))

    def send(channel, certificate="good", response=None):
        client, body = CHANNELS[channel]
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(pki / f"{certificate}.pem", pki / "leaf.key")
        server = stack.enter_context(socketserver.TCPServer(("127.0.0.1", 0), Mail if body is None else Web))
        server.socket = context.wrap_socket(server.socket, server_side=True)
        server.requests, server.reply = [], response or reply(body=body or "")
        threading.Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
        stack.callback(server.shutdown)
        with trust_ca(pki / "ca.pem"):
            errors = [*delivery.try_channel(channel, lambda: client(f"127.0.0.1:{server.server_address[1]}"))]
        return errors, server.requests

    with ExitStack() as stack:
        yield send


@pytest.mark.parametrize("channel", CHANNELS)
def test_home_made_ca_is_trusted(deliver, channel):
    errors, requests = deliver(channel)
    assert (errors, len(requests)) == ([], 1)


@pytest.mark.parametrize("certificate", ["untrusted", "wrong-host"])
@pytest.mark.parametrize("channel", CHANNELS)
def test_other_certificates_are_refused(deliver, channel, certificate):
    (error,), requests = deliver(channel, certificate)
    assert not requests
    assert ("cluster.ca_file" in error) == (certificate == "untrusted" and channel not in {"webhook", "mail"})


def test_clients_outside_a_delivery_keep_their_own_cas(deliver, pki):
    assert deliver("gatus")[0] == []
    context = ssl.create_default_context(cafile=pki / "stranger.pem")
    with trust_ca(pki / "ca.pem"), context.wrap_socket(ssl.socket(), server_hostname="localhost"):
        assert len(context.get_ca_certs()) == 1


@pytest.mark.parametrize(
    "response",
    [
        reply(f"400 Bad URL /api/push/{TOKEN}"),
        reply(f"503 {TOKEN}"),
        reply(f"499 {TOKEN}"),
        reply("403 Forbidden", f"<Error><Code>{TOKEN}</Code></Error>", "Content-Type: application/xml"),
        reply("302 Found", header=f"Location: https://{TOKEN}.invalid/{TOKEN}"),
        reply("400 Bad Request", TOKEN, f"no header {TOKEN}"),
        f"{TOKEN}\r\n\r\n",
    ],
    ids=range(7),
)
@pytest.mark.parametrize("channel", WEB_CHANNELS)
def test_reply_that_repeats_the_token_is_not_quoted(deliver, channel, response, capfd):
    (error,), requests = deliver(channel, response=response)
    assert requests
    assert TOKEN not in error + "".join(capfd.readouterr())
