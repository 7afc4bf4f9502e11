"""Credentials, proxies, and an API server that is busy."""

import base64
import json
import os
import select
import shutil
import socket
import socketserver
import sys
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from datetime import UTC, datetime, timedelta

import pytest
from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec

from clusterspec.probes.cluster import kubeapi, kubeauth
from clusterspec.probes.kubernetes import Api, identity
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.pki import expiry
from clusterspec.probes.vantage import ExecVantage, LocalVantage
from clusterspec.target import kubeconfig
from tests.unit.probes.servers import Threaded, serving
from tests.unit.target.kubeconfigs.clusters import SYSTEM, write

HERE = LocalVantage("here")


def plugin(home, script, **more):
    """A user whose plugin counts its starts in the file `starts`, and has that number in $N."""
    file = home / "bin/plugin"
    file.parent.mkdir()
    file.write_text(f"#!/bin/sh\necho >> '{home}/starts'\nN=$(wc -l < '{home}/starts')\n{script}\n")
    file.chmod(0o700)
    return {"exec": {"apiVersion": "client.authentication.k8s.io/v1", "command": "./bin/plugin", **more}}


def token_for(seconds):
    end = (datetime.now(UTC) + timedelta(seconds=seconds)).strftime("%Y-%m-%dT%H:%M:%SZ")
    return (
        "cat <<END\n"
        + json.dumps({"status": {"token": "token-$((N))", "expirationTimestamp": end}})
        + "\nEND"
    )


def test_a_plugin_is_started_once_for_a_token_of_five_minutes(home, staging):
    file = write(home / "config", staging, user=plugin(home, token_for(300)))
    for _ in range(5):
        identity(Api(file, HERE))
    assert staging.tokens == ["token-1"] * 5


def test_an_expired_token_is_renewed(home, staging):
    api = Api(write(home / "config", staging, user=plugin(home, token_for(-1))), HERE)
    identity(api), identity(api)
    assert len(set(staging.tokens)) == 2


def test_a_refused_token_is_renewed(home, staging, monkeypatch):
    monkeypatch.setattr(kubeauth, "_MIN_CACHE_SECONDS", 0)
    api = Api(write(home / "config", staging, user=plugin(home, token_for(300))), HERE)
    staging.first.append((401, {}, {}))
    with pytest.raises(CannotObserve, match="not authenticated"):
        identity(api)
    identity(api)
    assert staging.tokens == ["token-1", "token-2"]


@pytest.mark.parametrize(
    ("script", "more", "said"),
    [
        ("echo the login has expired >&2; exit 3", {}, "exited with status 3: the login has expired"),
        ("echo hush", {}, "printed no ExecCredential"),
        (
            "",
            {"command": "no-such-plugin", "installHint": "Install it."},
            "cannot be started: No such .* Install it",
        ),
        ("", {"interactiveMode": "Always"}, "needs a terminal"),
    ],
    ids=["fails", "garbage", "missing", "interactive"],
)
def test_failing_credential_plugin_is_reported_and_no_request_is_sent(home, staging, script, more, said):
    with pytest.raises(CannotObserve, match=f"the credential plugin .* {said}") as raised:
        identity(Api(write(home / "config", staging, user=plugin(home, script, **more)), HERE))
    assert "hush" not in str(raised.value)
    assert staging.asked == []


def test_slow_credential_plugin_times_out_the_request_and_is_not_restarted(home, staging):
    os.mkfifo(home / "browser")
    file = write(home / "config", staging, user=plugin(home, f"cat '{home}/browser'\n{token_for(300)}"))
    for _ in range(2):
        with pytest.raises(CannotObserve, match=r"did not respond within 0\.03 s"):
            Api(file, HERE, timeout=0.01)
    (home / "browser").write_text("")
    identity(Api(file, HERE))
    assert staging.tokens == ["token-1"]


def test_hanging_credential_plugin_times_out(home, staging, monkeypatch):
    monkeypatch.setattr(kubeauth, "PLUGIN_TIMEOUT_SECONDS", 0.1)
    with pytest.raises(CannotObserve, match=r"timed out after 0\.1 s"):
        Api(write(home / "config", staging, user=plugin(home, "sleep 600")), HERE)


def signed(authority, name):
    """A client certificate and its key."""
    issuer = x509.load_pem_x509_certificate(authority.file.read_bytes()).subject
    key, now, pem = ec.generate_private_key(ec.SECP256R1()), datetime.now(UTC), serialization.Encoding.PEM
    times = now - timedelta(hours=1), now + timedelta(hours=1)
    made = x509.CertificateBuilder(
        issuer, x509.Name.from_rfc4514_string(f"CN={name}"), key.public_key(), 7, *times
    )
    private = key.private_bytes(pem, serialization.PrivateFormat.PKCS8, serialization.NoEncryption())
    return made.sign(authority.key, hashes.SHA256()).public_bytes(pem), private


@pytest.mark.usefixtures("system")
@pytest.mark.parametrize("source", ["data", "plugin", "unverified"])
def test_a_client_certificate_is_presented(home, staging, source):
    certificate, key = signed(staging.authority, "carol")
    user = {
        "client-certificate-data": base64.b64encode(certificate).decode(),
        "client-key-data": base64.b64encode(key).decode(),
    }
    if source == "plugin":
        status = {"clientCertificateData": certificate.decode(), "clientKeyData": key.decode()}
        (home / "answer").write_text(json.dumps({"status": status}))
        user = plugin(home, f"cat '{home}/answer'")
    file = write(home / "config", staging, user=user, insecure_skip_tls_verify=source == "unverified")
    api = Api(kubeconfig.find(file).path, HERE)
    with ThreadPoolExecutor(4) as pool:
        assert set(pool.map(identity, [api] * 4)) == {"staging"}
    identity(api)  # connects again with what one of the threads has left in the pool
    assert [each and each["subject"] for each in staging.certificates] == [((("commonName", "carol"),),)] * 5
    assert len(expiry.read_kubeconfig_validity(api)) == 1


def test_a_token_file_is_trimmed_and_read_again(home, staging):
    (home / "token").write_text("the-first\n")
    api = Api(write(home / "config", staging, user={"tokenFile": "token"}), HERE)
    identity(api)
    (home / "token").write_text("the-second\r\n")
    identity(api)
    assert staging.tokens == ["the-first", "the-second"]
    (home / "token").write_text("hush\nhush\n")
    with pytest.raises(CannotObserve, match="is not one line") as raised:
        identity(api)
    assert "hush" not in str(raised.value)


def test_impersonation_is_sent_as_by_kubectl(home, staging):
    user = {
        "token": "t",
        "as": "jörg",
        "as-uid": "7",
        "as-groups": ["a", "b"],
        "as-user-extra": {"x.org/y": ["z"]},
    }
    file = write(home / "config", staging, user=user)
    assert HERE.run(("kubectl", f"--kubeconfig={file}", "get", "--raw", SYSTEM)).returncode == 0
    api = Api(file, HERE)
    identity(api)
    api.client.rest_client.request("GET", api.server + SYSTEM).read()
    sent = [
        sorted((name.lower(), value) for name, value in headers.items() if name.startswith("Impersonate"))
        for _, headers in staging.asked
    ]
    assert len(sent[0]) == 5
    assert sent == [sent[0]] * 3


@contextmanager
def proxy(scheme, heard):
    class Handler(socketserver.BaseRequestHandler):
        def handle(self):
            client = self.request
            if scheme == "http":
                heard.append(client.recv(4096))
                port, answer = int(heard[-1].split()[1].rpartition(b":")[2]), b"HTTP/1.1 200 OK\r\n\r\n"
            else:
                for reply in (b"\5\2", b"\1\0"):
                    heard.append(client.recv(4096))
                    client.sendall(reply)
                port, answer = int.from_bytes(client.recv(4096)[-2:]), b"\5\0\0\1" + bytes(6)
            with socket.create_connection(("127.0.0.1", port)) as server:
                client.sendall(answer)
                other = {client: server, server: client}
                while data := (ready := select.select(other, [], [])[0][0]).recv(4096):
                    other[ready].sendall(data)

    with serving(Threaded(("127.0.0.1", 0), Handler)) as port:
        yield f"{scheme}://me:p%40ss@127.0.0.1:{port}"


@pytest.mark.parametrize(
    ("scheme", "login"),
    [("http", base64.b64encode(b"me:p@ss")), ("socks5", b"\2me\4p@ss")],
    ids=["http", "socks5"],
)
def test_the_proxy_of_a_kubeconfig_is_used(home, staging, scheme, login, monkeypatch):
    monkeypatch.setenv("NO_PROXY", "127.0.0.1")
    heard = []
    with proxy(scheme, heard) as url:
        api = Api(write(home / "config", staging, proxy_url=url), HERE)
        assert identity(api) == "staging"
    assert login in heard[-1]
    with pytest.raises(CannotObserve, match=r"refused .* through the proxy 127\.0\.0\.1:\d+,"):
        identity(api)


def test_throttled_request_is_retried_after_the_retry_after_delay(home, staging, monkeypatch):
    paused = []
    monkeypatch.setattr(kubeapi, "pause", paused.append)
    api = Api(write(home / "config", staging), HERE)
    staging.first += [(429, {"Retry-After": "1"}, {}), (429, {"Retry-After": "4"}, {})]
    assert (identity(api), paused) == ("staging", [1, 4])
    for headers in ({}, {"Retry-After": "61"}):
        staging.first.append((429, headers, {}))
        with pytest.raises(CannotObserve, match="429"):
            identity(api)
    assert paused == [1, 4]


def test_list_restarts_when_its_continue_token_expires(home, staging):
    def page(name, resume=""):
        return 200, {}, {"metadata": {"continue": resume}, "items": [{"name": name}]}

    staging.first += [page("a", "old"), (410, {}, {}), page("a", "new"), page("b")]
    assert Api(write(home / "config", staging), HERE).list("it", "/api/v1/pods") == [
        {"name": "a"},
        {"name": "b"},
    ]


@pytest.mark.usefixtures("system")
def test_api_is_reachable_through_an_exec_relay(home, staging):
    for name in ("nc", "sh", "grep", "true"):
        (home / name).symlink_to(shutil.which("busybox"))
    relayed = ExecVantage("there", ("env", f"PATH={home}"))
    assert identity(Api(kubeconfig.find(write(home / "config", staging)).path, relayed)) == "staging"


def test_without_memfd_a_killed_process_leaves_no_secret_and_the_next_cleans_up(home):
    script = (
        "import os, sys; from clusterspec.probes import memory; memory._memfd_create = None; "
        "print(memory.File('it', b'hush').path.read_text(), flush=True); eval(sys.argv[1])"
    )
    (home / "temporary").mkdir()

    def run(end):
        return HERE.run(("env", f"TMPDIR={home}/temporary", sys.executable, "-c", script, end)).stdout

    assert run("os.kill(os.getpid(), 9)") == "hush\n"
    left = list((home / "temporary").rglob("*"))
    assert left != []
    assert not any(each.is_file() for each in left)
    assert run("None") == "hush\n"
    assert list((home / "temporary").iterdir()) == []
