"""A probe of the network path reports a timeout if the headers arrive and the body does not."""

from types import SimpleNamespace
from unittest.mock import MagicMock

import pytest

from clusterspec.check.diagnosis.chapters import identity, public_path
from clusterspec.lab.units import publishing
from clusterspec.probes.outcomes import TimedOut
from clusterspec.probes.web import http
from clusterspec.probes.web.bodies import Truncation

ISSUER = "https://sso.example.org"


@pytest.mark.parametrize(
    "probe",
    [
        public_path._probe_plain_http,
        lambda context: identity.fetch_discovery_documents(context)[ISSUER],
        lambda lab: publishing.fetch_public_url(lab, None, ISSUER),
    ],
    ids=["plain HTTP", "OIDC discovery", "lab readiness"],
)
def test_a_stalled_body_is_a_timeout(monkeypatch, probe):
    stalled = http.Response(200, truncation=Truncation("its body did not end", b"{", timeout=4.0))
    monkeypatch.setattr(http, "get", lambda *_, **__: stalled)
    monkeypatch.setattr(publishing.acme, "root_ca_file", lambda *_: None)
    context = MagicMock()
    context.ask.return_value = [SimpleNamespace(tls=["wiki.example.org"])]
    context.inventory.identity.issuer_of.return_value = ISSUER
    assert probe(context) == TimedOut()
