"""A user with basic authentication or a token sends cookies only if the scenario asks for them."""

from unittest.mock import MagicMock

import pytest

from clusterspec.journeys.steps.http_client import HttpClient, Request
from clusterspec.journeys.steps.http_requests import _allow_cookies, set_header
from clusterspec.journeys.steps.journey import Account, Journey
from clusterspec.probes.web import http
from clusterspec.target.secret import Secret

URL = "https://harbor.test/api"


@pytest.fixture
def journey():
    return Journey(MagicMock(values={}), str, Secret)


@pytest.fixture
def client(journey):
    return HttpClient(journey)


@pytest.fixture
def sends_cookie(journey, client, monkeypatch):
    """Return a function that tells whether alice's second request has a cookie. Each response sets one."""
    seen = []

    def request(*_, headers, jar, **__):
        seen.append(bool(jar or "cookie" in headers))
        jar.set("sid", "session", domain="harbor.test")
        return http.Response(200)

    def send_twice():
        for _ in range(2):
            client.send(Request("POST", URL, journey.act_as("alice"), MagicMock(), None))
        return seen[-1]

    monkeypatch.setattr(http, "request", request)
    return send_twice


@pytest.mark.parametrize("has_browser", [False, True])
@pytest.mark.parametrize(
    ("headers", "expected"),
    [
        ([], True),
        ([("Accept", "text/html", None)], True),
        ([("Authorization", "Bearer literal-token", None)], False),
        ([("X-API-Key", "literal-key", "alice")], False),
        ([("X-Auth", "{saved}", None)], False),
        ([("Authorization", "Bearer literal-token", "bob")], True),
        ([("Authorization", "Bearer literal-token", None), ("Authorization", "", "alice")], True),
        ([("Proxy-Authorization", "Basic literal-login", None)], True),
        ([("X-CSRF-Token", "{saved}", None)], True),
        ([("Authorization", "Bearer literal-token", None), ("Jenkins-Crumb", "crumb", None)], True),
    ],
)
def test_cookies_are_withheld_only_if_a_token_header_is_set(
    journey, sends_cookie, headers, has_browser, expected
):
    journey.save("saved", "saved-secret-value", secret_for=["harbor.test"])
    for header in headers:
        set_header(journey, *header)
    if has_browser:
        journey.act_as("alice").get_cookie_header = lambda _url: "browser=session"
    assert sends_cookie() is expected


def test_basic_authentication_withholds_cookies_until_a_step_asks_for_them(journey, client, sends_cookie):
    password = Secret("alice", "amber-heron-compass")
    client.basic_accounts["alice"] = Account("alice", "alice", password, None, ("harbor.test",))
    assert not sends_cookie()
    _allow_cookies(journey, client, "bob")
    assert not sends_cookie()
    _allow_cookies(journey, client, "alice")
    assert sends_cookie()


@pytest.mark.parametrize(
    ("header", "expected"),
    [
        (None, ["Bearer harbor.test", "Bearer harbor.test", None]),
        ("", [None, None, None]),
        ("Bearer written", ["Bearer written", "Bearer written", None]),
    ],
)
def test_page_token_is_sent_only_to_the_requested_origin(journey, client, monkeypatch, header, expected):
    locations, seen = [{}, {"location": "https://other.test/"}, {"location": "/next"}], []

    def request(*_, headers, **__):
        seen.append(headers.get("authorization"))
        return http.Response(302 if locations[1:] else 200, headers=locations.pop())

    monkeypatch.setattr(http, "request", request)
    alice = journey.act_as("alice")
    alice.get_token_headers = lambda url: {"authorization": f"Bearer {url.split('/')[2]}"}
    if header is not None:
        set_header(journey, "Authorization", header, None)
    client.send(Request("GET", URL, alice, MagicMock(), None, follows_redirects=True))
    assert seen == expected
