"""Credentials of requests are known before they are sent, and settings are not taken for credentials."""

from base64 import b64encode

import pytest

from clusterspec.probes import sent
from clusterspec.probes.outcomes import Refused
from clusterspec.probes.vantage import LocalVantage
from clusterspec.probes.web import http

SECRET = "canary-0123456789-abcdefghij"


@pytest.fixture
def announced(monkeypatch: pytest.MonkeyPatch) -> list[str]:
    found: list[str] = []
    monkeypatch.setattr(sent, "LISTENERS", [lambda _name, value: found.append(value)])
    return found


@pytest.mark.parametrize(
    ("headers", "body"),
    [
        ({"Authorization": f"Bearer {SECRET}"}, None),
        ({"Authorization": f"Basic {b64encode(f'user:{SECRET}'.encode()).decode()}"}, None),
        ({"X-Vault-Token": SECRET}, None),
        ({"X-API-Key": SECRET}, None),
        ({"Cookie": f"lang=en; AUTH_SESSION_ID={SECRET}"}, None),
        ({}, f"grant_type=password&username=ada&password={SECRET}".encode()),
        ({}, f'{{"username": "user-name", "client_secret": "{SECRET}"}}'.encode()),
    ],
    ids=["bearer", "basic", "Vault", "key", "cookie", "form", "JSON"],
)
def test_request_credentials_are_registered_for_redaction_before_connecting(
    headers: dict[str, str], body: bytes | None, announced: list[str]
) -> None:
    answer = http.request(LocalVantage("here"), "POST", "http://127.0.0.1:1/", headers=headers, body=body)
    assert isinstance(answer, Refused)
    assert announced == [SECRET]


def test_ordinary_headers_and_bodies_are_not_registered_as_credentials(announced: list[str]) -> None:
    headers = {
        "Cookie": "lang=en-US; redirect_to=%2Fuser%2Fsettings%2Fapplications",
        "Accept": "application/json",
    }
    sent.announce_request(headers, b'{"kind": "ConfigMap", "metadata": {"name": "a-long-enough-name"}}')
    sent.announce_request({"Authorization": "Basic !"}, b"\xff\x00 something binary")
    assert announced == []
