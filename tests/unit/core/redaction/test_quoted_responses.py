"""A message that quotes the beginning of a response has no part of a secret that the cut divides."""

from types import SimpleNamespace

import pytest

from clusterspec.check.tracing import answers
from clusterspec.core.findings.ref import Ref
from clusterspec.core.redaction import excerpts
from clusterspec.core.redaction.redactor import Redactor
from clusterspec.journeys.messages import format_value
from clusterspec.probes.cluster.kubeapi import format_api_error
from clusterspec.probes.observability.servers import Server
from clusterspec.probes.products.session import Session
from clusterspec.probes.secret_stores import vault
from clusterspec.probes.web.http import Response
from clusterspec.runner.evidence import assertion_values

TOKEN = "Zk3q9Xw1Lm7Rt5Yp2Vb8"


def quote_application(text):
    session = SimpleNamespace(build_error=lambda _rule, message, _advice: message)
    return Session._build_request_error(session, "push", "GET", "/", Response(500, body=text.encode()))


def quote_server(text):
    server = Server(Ref("Service", "logs", "loki"), None, "")
    return str(server.unusable("/", Response(500, body=text.encode())))


@pytest.mark.parametrize(
    ("quote", "limit"),
    [
        (quote_application, 200),
        (quote_server, 300),
        (lambda text: answers._describe_response(Response(500, body=text.encode())), 4000),
        (lambda text: format_api_error(SimpleNamespace(status=500, reason="", data=text.encode())), 300),
        (vault._format_errors, 300),
        (assertion_values._truncate, 8000),
        (format_value, 8000),
    ],
)
def test_a_truncated_excerpt_contains_no_prefix_of_a_secret(quote, limit):
    text = "wrong".ljust(limit - 9) + f"{TOKEN} given"
    assert TOKEN[:9] in quote(text)
    with excerpts.use_replacer(Redactor([("s", TOKEN)]).text):
        message = quote(text)
    assert "wrong" in message
    assert TOKEN[:2] not in message
