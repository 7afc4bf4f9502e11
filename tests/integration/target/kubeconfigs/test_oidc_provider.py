"""An OIDC `auth-provider` with the real kubectl, and a provider that accepts each refresh token once."""

import base64
import json
import subprocess
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib.parse import parse_qs

import pytest
import yaml

from clusterspec.probes import memory
from clusterspec.probes.cluster import kubeconfig
from clusterspec.probes.kubernetes import Api, identity
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.vantage import LocalVantage
from tests.unit.probes.servers import DECADES, Authority, serving
from tests.unit.target.kubeconfigs.clusters import write

HERE = LocalVantage("here")


def build_token(expires_at):
    payload = base64.urlsafe_b64encode(json.dumps({"exp": expires_at}).encode()).decode().rstrip("=")
    return f"e30.{payload}.c2ln"


EXPIRED, CURRENT = build_token(1), build_token(int(time.time() + DECADES.total_seconds()))


class Provider(BaseHTTPRequestHandler):
    def do_GET(self):
        self.respond(200, {"token_endpoint": f"https://127.0.0.1:{self.server.server_port}/token"})

    def do_POST(self):
        (token,) = parse_qs(self.rfile.read(int(self.headers["Content-Length"])).decode())["refresh_token"]
        self.server.presented.append(token)
        if token != self.server.valid:
            return self.respond(400, {"error": "invalid_grant", "error_description": token})
        self.server.valid += "-next"
        tokens = {"access_token": "unused", "id_token": CURRENT, "refresh_token": self.server.valid}
        return self.respond(200, tokens)

    def respond(self, status, document):
        self.send_response(status)
        self.send_header("Content-Type", "application/json")
        self.end_headers()
        self.wfile.write(json.dumps(document).encode())

    def log_message(self, *_):
        pass


@pytest.fixture
def provider(tmp_path):
    server, authority = (
        ThreadingHTTPServer(("127.0.0.1", 0), Provider),
        Authority.made(tmp_path, "idp", DECADES),
    )
    server.socket = authority.server("127.0.0.1").wrap_socket(server.socket, server_side=True)
    server.valid, server.presented, server.ca_file = "first-refresh", [], str(authority.file)
    with serving(server):
        yield server


@pytest.fixture
def write_config(home, staging, provider):
    def write_with(changes=None):
        settings = {
            "idp-issuer-url": f"https://127.0.0.1:{provider.server_port}",
            "idp-certificate-authority": provider.ca_file,
            "client-id": "public-client",
            "id-token": EXPIRED,
            "refresh-token": "first-refresh",
        } | (changes or {})
        return write(home / "config", staging, user={"auth-provider": {"name": "oidc", "config": settings}})

    return write_with


def read_settings(file):
    return yaml.safe_load(file.read_text())["users"][0]["user"]["auth-provider"]["config"]


def test_an_expired_token_is_renewed_once_and_kubectl_stays_signed_in(write_config, staging, provider):
    file = write_config()
    copy = kubeconfig.read([file]).path
    api = Api(copy, HERE)
    identity(api), identity(api), identity(Api(file, HERE))
    assert set(staging.tokens[-3:]) == {CURRENT}
    assert provider.presented == ["first-refresh"]
    assert read_settings(file)["refresh-token"] == provider.valid
    assert read_settings(copy)["id-token"] == CURRENT


def test_a_token_that_kubectl_has_renewed_is_not_renewed_again(write_config, staging, provider):
    worker_copy = kubeconfig.read([write_config()]).path
    write_config({"id-token": CURRENT})
    identity(Api(worker_copy, HERE))
    assert (staging.tokens, provider.presented) == ([CURRENT], [])


def test_a_current_token_needs_no_kubectl(write_config, staging, monkeypatch):
    monkeypatch.setenv("PATH", "")
    identity(Api(write_config({"id-token": CURRENT}), HERE))
    assert staging.tokens == [CURRENT]


def test_an_untrusted_provider_gets_no_refresh_token(write_config, provider):
    with pytest.raises(CannotObserve, match=r"kubectl did not renew it: .*certificate"):
        Api(write_config({"idp-certificate-authority": ""}), HERE)
    assert provider.presented == []


def test_a_rejected_refresh_token_is_not_shown(write_config):
    with pytest.raises(CannotObserve, match="invalid_grant") as raised:
        Api(write_config({"refresh-token": "revoked-refresh"}), HERE)
    assert "revoked-refresh" not in str(raised.value)


@pytest.mark.parametrize(
    ("obstacle", "message"),
    [
        ("no kubectl", "kubectl is not installed"),
        ("lock file", "config.lock exists"),
        ("in memory", "cannot store new tokens|not a regular file"),
    ],
)
def test_a_refresh_token_is_not_used_if_its_successor_cannot_be_stored(
    write_config, provider, monkeypatch, obstacle, message
):
    file = write_config()
    if obstacle == "no kubectl":
        monkeypatch.setenv("PATH", "")
    elif obstacle == "lock file":
        file.with_suffix(".lock").touch()
    else:
        file = memory.get_cached_file("credential", file.read_bytes())
    with pytest.raises(CannotObserve, match=message):
        Api(file, HERE)
    assert provider.presented == []


def test_kubectl_cannot_use_the_refresh_token_through_the_kubeconfig_copy(write_config, provider):
    copy = kubeconfig.read([write_config()]).path
    subprocess.run(
        ["kubectl", f"--kubeconfig={copy}", "get", "--raw=/version"], capture_output=True, check=False
    )
    assert provider.presented == []
