"""A slow Keycloak gets enough time to create a realm."""

from types import SimpleNamespace

from clusterspec.probes.outcomes import TimedOut
from clusterspec.probes.vantage import LocalVantage
from clusterspec.probes.web import http
from clusterspec.target.identity.keycloak import Keycloak
from clusterspec.target.secret import Secret


def test_only_realm_creation_has_a_long_timeout(monkeypatch):
    timeouts = {}

    def respond(_vantage, method, url, *, timeout, **_options):
        if url.endswith("/token"):
            return SimpleNamespace(status=200, body=b'{"access_token": "made-up-token"}')
        timeouts[method] = timeout
        if method == "GET":
            return SimpleNamespace(status=404, body=b"")
        return SimpleNamespace(status=201, body=b"") if timeout > 90 else TimedOut(timeout)

    monkeypatch.setattr(http, "request", respond)
    password = Secret("password", "made-up-password")
    Keycloak(LocalVantage("here"), "http://127.0.0.1", "platform", "admin", password, None).put_realm({})
    assert timeouts == {"GET": 15, "POST": 300}
