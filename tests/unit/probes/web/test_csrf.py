"""A CSRF rejection is recognized, and never counts as a denial."""

import pytest

from clusterspec.core.findings.ref import Ref
from clusterspec.probes.oidc import authentik, keycloak, walk
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.products import session
from clusterspec.probes.strangers.visitor import Visitor
from clusterspec.probes.web import barriers, http
from clusterspec.probes.web.csrf import is_csrf_rejection
from clusterspec.probes.web.http import Response

REJECTIONS = {
    "Harbor": (403, '{"errors":[{"code":"FORBIDDEN","message":"CSRF token invalid"}]}'),
    "Harbor without a token": (403, '{"errors":[{"message":"CSRF token not found in request"}]}'),
    "gorilla/csrf": (403, "Forbidden - referer not supplied"),
    "Django": (403, "<h1>Forbidden <span>(403)</span></h1><p>CSRF verification failed.</p>"),
    "Django in German": (403, "<p>CSRF-Verifizierung fehlgeschlagen.</p><p>Mehr mit DEBUG=True.</p>"),
    "Django REST framework": (403, '{"detail":"CSRF Failed: CSRF cookie not set."}'),
    "Rails": (422, "<h1>The change you wanted was rejected.</h1>"),
    "Rails in development": (422, "ActionController::InvalidAuthenticityToken"),
    "Spring": (403, "Invalid CSRF Token 'null' was found on the request parameter '_csrf'"),
    "Laravel": (419, "<title>Page Expired</title>"),
    "Jenkins": (403, "No valid crumb was included in the request"),
    "Nextcloud": (412, '{"message":"CSRF check failed"}'),
    "Grafana": (403, "origin not allowed"),
    "Tornado": (403, "'_xsrf' argument missing from POST"),
    "Flask-WTF": (400, "<p>The CSRF token is missing.</p>"),
    "SvelteKit": (403, "Cross-site POST form submissions are forbidden"),
}
OTHERS = {
    "a denial": (403, '{"errors":[{"code":"FORBIDDEN","message":"forbidden"}]}'),
    "a meta tag": (403, '<meta name="csrf-token" content="a"><p>You are not allowed</p>'),
    "a form field": (403, '<p>Not allowed</p><input name="_csrf" value="a" required>'),
    "a script": (403, "<script>if (!csrfToken) error()</script>Forbidden"),
    "a JSON member": (403, '{"csrf_token": "a", "error": "not allowed"}'),
    "an article": (200, "How to fix: CSRF token invalid"),
    "a validation error": (422, '{"name": ["is missing"]}'),
}


@pytest.mark.parametrize("name", [*REJECTIONS, *OTHERS])
def test_only_an_explicit_csrf_error_is_a_csrf_rejection(name):
    status, body = (REJECTIONS | OTHERS)[name]
    assert is_csrf_rejection(Response(status, body=body.encode())) is (name in REJECTIONS)


@pytest.fixture
def rejection(monkeypatch):
    response = Response(403, body=b"CSRF token invalid")
    monkeypatch.setattr(http, "request", lambda *_, **__: response)
    return response


@pytest.mark.usefixtures("rejection")
def test_a_csrf_rejection_does_not_prove_that_an_application_denies_access(here):
    gitea = session.Session("gitea", "git.test", here, None)
    with pytest.raises(CannotObserve, match="CSRF protection"):
        list(gitea.check_denied("a guest", "delete it", "DELETE", "/repository", ""))


@pytest.mark.usefixtures("rejection")
def test_a_csrf_rejection_does_not_prove_that_a_default_password_is_wrong(here):
    with pytest.raises(CannotObserve, match="CSRF protection"):
        Visitor(Ref("Host", "", "wiki.test"), "wiki.test", here).data("/login", {"password": "admin"})


def test_a_csrf_rejection_is_classified_as_neither_a_login_page_nor_a_denial(rejection):
    assert barriers.detect_barrier("https://wiki.test/", (), rejection).kind == "unclear"
    page = walk.Page("https://sso.test/", 403, {}, rejection.text)
    assert [provider.refusal(page).why for provider in (authentik, keycloak)] == ["", ""]
