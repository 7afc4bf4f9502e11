"""What counts as a refusal of an application, and whom a failed request blames."""

import pytest

from clusterspec.core.findings.finding import Found
from clusterspec.probes.products import session
from clusterspec.probes.products.session import Session
from clusterspec.probes.vantage import LocalVantage
from clusterspec.probes.web.http import Response


def answering(monkeypatch, status, body=b""):
    monkeypatch.setattr(session.http, "request", lambda *_, **__: Response(status, {}, body))
    return Session("chat", "chat.invalid", LocalVantage("here"), None)


@pytest.mark.parametrize(("status", "reasons"), [(200, ["NotRefused"]), (303, []), (403, []), (404, [])])
def test_a_forbidden_request_is_reported_only_if_it_succeeds(monkeypatch, status, reasons):
    found = answering(monkeypatch, status).check_denied("a visitor", "read", "GET", "/room", "Close it.")
    assert [finding.reason for finding in found] == reasons


def test_a_server_error_does_not_count_as_a_refusal(monkeypatch):
    with pytest.raises(Found, match="HTTP 502"):
        list(answering(monkeypatch, 502).check_denied("a visitor", "read", "GET", "/room", "Close it."))


@pytest.mark.parametrize(
    ("status", "body", "advice"),
    [
        (400, b"", "Configure the proxy to allow %23 in URL paths."),
        (400, b'{"errcode": "M_INVALID_PARAM"}', "Read the application's log."),
        (413, b"<html>", "Raise the request size limit of the proxy."),
        (413, b'{"errcode": "M_TOO_LARGE"}', "Raise the request size limit of the application."),
    ],
)
def test_the_proxy_is_blamed_only_for_an_error_that_the_application_did_not_send(
    monkeypatch, status, body, advice
):
    with pytest.raises(Found) as failure:
        answering(monkeypatch, status, body).request_ok("find a room", "GET", "/room/%23one")
    assert [finding.remediation for finding in failure.value.findings] == [advice]
