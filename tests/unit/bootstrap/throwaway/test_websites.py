"""Whether a response through the ingress comes from the application."""

import pytest

from clusterspec.bootstrap.throwaway.verdicts import websites
from clusterspec.probes.web.http import Response

NO_ROUTE = Response(404, body=b"404 page not found")
TO_HTTPS = Response(301, {"location": "https://wiki.example/"})


@pytest.mark.parametrize(
    ("https", "http", "is_served"),
    [
        (Response(200), NO_ROUTE, True),
        (NO_ROUTE, Response(401), True),
        (Response(302, {"location": "https://wiki.example/login"}), TO_HTTPS, True),
        (Response(404, body=b"No such page in this wiki"), TO_HTTPS, True),
        (NO_ROUTE, NO_ROUTE, False),
        (NO_ROUTE, TO_HTTPS, False),
        (Response(502), Response(503), False),
    ],
)
def test_only_a_response_that_the_ingress_would_not_give_by_itself_counts(
    monkeypatch, https, http, is_served
):
    responses = {"https://wiki.example/": https, "http://wiki.example/": http}
    monkeypatch.setattr(websites.http, "get", lambda _vantage, url, **_: responses.get(url, NO_ROUTE))
    assert (websites.explain_silence(None, ["wiki.example"]) == []) is is_served
