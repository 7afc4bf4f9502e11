"""Every kind of client trusts the same authorities, wherever these are named."""

import contextlib
import http.server
import os
import subprocess
from pathlib import Path

import certifi
import pytest

from clusterspec.probes.browser import trust
from clusterspec.probes.gitops import git
from clusterspec.probes.oidc import discovery, keys
from clusterspec.probes.oidc.walk import LoginSession
from clusterspec.probes.outcomes import CannotObserve, Untrusted
from clusterspec.probes.pki import authorities, bundles, tls
from clusterspec.probes.vantage import LocalVantage
from clusterspec.probes.web import http as web
from tests.unit.probes.servers import Authority, serving

HERE = LocalVantage("here")


class Empty(http.server.BaseHTTPRequestHandler):
    """For git, a repository without a branch."""

    def do_GET(self):
        self.send_response(200)
        self.send_header("Content-Length", "0")
        self.end_headers()

    def log_message(self, *_words):
        pass


@pytest.fixture(autouse=True)
def public_machine(monkeypatch, tmp_path):
    """A machine with the public authorities only."""
    for name in ("GIT_SSL_CAINFO", "https_proxy", "HTTPS_PROXY", "all_proxy", "ALL_PROXY"):
        monkeypatch.delenv(name, raising=False)
    (tmp_path / "certs").mkdir()
    monkeypatch.setenv("SSL_CERT_FILE", certifi.where())
    monkeypatch.setenv("SSL_CERT_DIR", str(tmp_path / "certs"))


@pytest.fixture
def own(tmp_path):
    return Authority.made(tmp_path, "own")


@pytest.fixture
def port(own):
    server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Empty)
    server.socket = own.server("127.0.0.1").wrap_socket(server.socket, server_side=True)
    with serving(server) as found:
        yield found


def accepting(port: int, roots: Path | None = None) -> set[bool]:
    """Whether each kind of client accepts the server's certificate."""
    url = f"https://127.0.0.1:{port}"
    answers = (
        web.get(HERE, url, verify=roots),
        web.get(HERE, url, verify=roots or True),
        LoginSession(HERE, roots).get(url),
        discovery.discover(HERE, url, roots),
        keys.fetch_signing_keys(HERE, url, roots),
    )
    shaken = tls.handshake(HERE, "127.0.0.1", port, "127.0.0.1", roots)
    assert isinstance(shaken, tls.Handshake)
    listed = git.run(HERE, git.Remote(url, roots=roots), "ls-remote", url, timeout=60.0)
    return {*(not isinstance(each, Untrusted) for each in answers), shaken.verified, not listed.returncode}


def test_an_unknown_ca_is_refused_by_all_clients(port):
    assert accepting(port) == {False}
    assert authorities.read_extra_cas() == b""


@pytest.mark.parametrize("place", ["option", "file of the machine", "folder of the machine"])
def test_a_private_ca_is_trusted_by_all_clients(place, port, own, monkeypatch, tmp_path):
    with contextlib.ExitStack() as stack:
        if place == "option":
            stack.enter_context(
                authorities.use_ca_file(stack.enter_context(bundles.merge_with_system_cas(own.file)))
            )
        elif place == "file of the machine":
            monkeypatch.setenv("SSL_CERT_FILE", str(own.file))
        else:
            (tmp_path / "certs/0a1b2c3d.0").symlink_to(own.file)
            (tmp_path / "certs/ffffffff.0").symlink_to(tmp_path / "removed.pem")
        assert accepting(port) == {True}
        assert authorities.read_extra_cas() == own.file.read_bytes()


def test_ca_file_option_adds_to_the_system_cas_and_is_undone_afterwards(port, own, monkeypatch, tmp_path):
    other, before = Authority.made(tmp_path, "other"), dict(os.environ)
    with bundles.merge_with_system_cas(own.file) as both, authorities.use_ca_file(both):
        assert os.environ["SSL_CERT_FILE"] == certifi.where()
    assert (dict(os.environ), accepting(port)) == (before, {False})
    monkeypatch.setenv("SSL_CERT_FILE", str(own.file))
    with bundles.merge_with_system_cas(other.file) as both, authorities.use_ca_file(both):
        assert accepting(port) == {True}


def test_explicit_roots_replace_all_other_cas(port, own, tmp_path):
    assert accepting(port, own.file) == {True}
    with authorities.use_ca_file(own.file):
        assert accepting(port, Authority.made(tmp_path, "other").file) == {False}


def test_a_machine_without_system_cas_falls_back_to_certifi(monkeypatch, tmp_path):
    monkeypatch.setenv("SSL_CERT_FILE", str(tmp_path / "absent.pem"))
    assert authorities.trusted_ca_file() == Path(certifi.where())


def test_git_keeps_its_own_ca_setting_if_no_ca_is_configured(port, own, monkeypatch, tmp_path):
    monkeypatch.delenv("SSL_CERT_FILE")
    monkeypatch.delenv("SSL_CERT_DIR")
    monkeypatch.setenv("GIT_CONFIG_GLOBAL", str(tmp_path / "gitconfig"))
    subprocess.run(["git", "config", "--global", "http.sslCAInfo", own.file], check=True)
    assert git.read_branch_heads(HERE, git.Remote(f"https://127.0.0.1:{port}")) == {}


def test_private_ca_in_the_browser_requires_certutil(own, monkeypatch, tmp_path):
    monkeypatch.setenv("PATH", str(tmp_path))
    monkeypatch.setattr(trust, "_find_certutil", trust._find_certutil.__wrapped__)
    trust.require_private_cas()
    with authorities.use_ca_file(own.file), pytest.raises(CannotObserve, match="certutil is not installed"):
        trust.require_private_cas()
