"""`init URL` names its feature after the application, and falls back to the host."""

import pytest

from clusterspec.cli.workflows import application_suite
from clusterspec.probes.web import pages
from clusterspec.probes.web.http import Response

URL = "https://notes.example"
CONTENT = "<main><h1>Your notes</h1><p>Buy oats, and water the plants before Friday.</p></main>"
LOGIN = (
    "<form method=post><input name=user><input type=password name=password><button>Sign in</button></form>"
)


@pytest.mark.parametrize(
    ("title", "body", "status", "final_url", "name"),
    [
        ("Notebook", CONTENT, 200, URL, "Notebook"),
        ("Inbox -\n Tom &amp; Mail", CONTENT, 200, URL, "Tom & Mail"),
        ("Sign in | Notebook", LOGIN, 200, f"{URL}/login", "Notebook"),
        ("Sign in", LOGIN, 200, f"{URL}/login", "notes.example"),
        ("Sign in | Keycloak", LOGIN, 200, "https://sso.example", "notes.example"),
        ("Bad Gateway", CONTENT, 502, URL, "notes.example"),
        ("Notes\x1b[2J", CONTENT, 200, URL, "notes.example"),
        ("", CONTENT, 200, URL, "notes.example"),
    ],
)
def test_feature_has_the_name_in_the_applications_own_title(
    monkeypatch, tmp_path, title, body, status, final_url, name
):
    response = Response(status, {"content-type": "text/html"}, f"<title>{title}</title>{body}".encode())
    monkeypatch.setattr(pages, "visit", lambda _vantage, _url: pages.Page(final_url, response))

    draft = application_suite.draft_application(URL, tmp_path / "inventory.toml", None, None)

    assert f"Feature: {name} serves its users\n" in draft.feature
