"""What products answer an anonymous client: a demand for a login, or content."""

from collections.abc import Callable, Iterator
from pathlib import Path

import pytest

from clusterspec.journeys.shared.logins import find_unprotected
from clusterspec.probes.outcomes import CannotObserve, Malformed, Refused
from clusterspec.probes.web.exposure import Visit, visit
from clusterspec.target.inventory.parts import Paths
from tests.ports import free_port
from tests.unit.probes.sites import Answer, Said, Sites, openings

APP, PROVIDER = "app.example.org", "auth.example.org"
Serve = Callable[[Answer], Sites]


@pytest.fixture
def serve(tmp_path: Path) -> Iterator[Serve]:
    yield from openings(tmp_path, (APP, PROVIDER))


def answers(**pages: Said) -> Answer:
    """``answers(start=…)``: the page at https://app.example.org/start; "root" is "/"."""
    named = {
        f"https://{APP}/{'' if name == 'root' else name.replace('__', '/')}": page
        for name, page in pages.items()
    }
    return lambda asked: named.get(asked.url.partition("?")[0])


@pytest.mark.parametrize(
    ("pages", "expected"),
    [
        # ingress-nginx and Traefik without auth-signin; a password of the ingress controller
        ({"root": Said("", 401)}, Visit(APP, "/", 401, "a rejection")),
        # oauth2-proxy in front of an application: its page with the button has status 403
        ({"root": Said("<button>Sign in with OpenID Connect", 403)}, Visit(APP, "/", 403, "a rejection")),
        # ingress-nginx with auth-signin at the host itself, answered by authentik's outpost or by oauth2-proxy
        (
            {
                "root": Said("", 302, "/outpost.goauthentik.io/start?rd=%2F"),
                "outpost.goauthentik.io__start": Said(
                    "", 302, f"https://{PROVIDER}/application/o/authorize/?a=b"
                ),
            },
            Visit(APP, "/", 302, f"a redirect to {PROVIDER}"),
        ),
        # Grafana's login page is a script; Gitea's is a form
        ({"root": Said("", 302, "/login"), "login": Said("<script>")}, Visit(APP, "/", 200, "a login page")),
        (
            {"root": Said("", 303, "/session/new"), "session__new": Said("<input name=p type='password'>")},
            Visit(APP, "/", 200, "a login page"),
        ),
        ({"root": Said("<input type=password><button>Create</button>")}, Visit(APP, "/", 200)),
        (
            {"root": Said("", 302, "https://www.example.org/")},
            Visit(APP, "/", 302, doubt="a redirect to www.example.org, which may not be a login"),
        ),
        ({"root": Said("hello")}, Visit(APP, "/", 200)),
        ({"root": Said("", 302, "/blog"), "blog": Said("hello")}, Visit(APP, "/", 200)),
        ({"root": Said("", 302, "/gone")}, Visit(APP, "/", 404)),
        ({"root": Said("", 503)}, Visit(APP, "/", 503)),
    ],
)
def test_an_anonymous_visit_is_classified_as_login_required_or_served(
    serve: Serve, pages: dict[str, Said], expected: Visit
) -> None:
    found = visit(serve(answers(**pages)), APP, "/")
    assert found == expected
    assert expected.served is (not expected.asks and not expected.doubt and expected.status != 503)


def test_an_unclear_login_is_unknown_unless_another_path_is_open() -> None:
    unclear, served = Visit(APP, "/", 200, doubt="a password form"), Visit(APP, "/admin", 200)
    planned = {APP: Paths({"/": True, "/admin": True})}
    with pytest.raises(CannotObserve, match="a password form"):
        find_unprotected(planned, {APP: {"/": unclear}})
    assert find_unprotected(planned, {APP: {"/": unclear, "/admin": served}}) == [served]
    assert find_unprotected({APP: Paths({"/": False})}, {APP: {"/": unclear}}) == []


def test_no_cookie_is_sent_after_a_redirect(serve: Serve) -> None:
    at = serve(answers(root=Said("", 302, "/in", ("session=1",)), **{"in": Said("hello")}))
    visit(at, APP, "/")
    assert [one.headers.get("Cookie") for one in at.asked] == [None, None]


def test_a_redirect_loop_is_malformed_and_a_closed_port_is_refused(serve: Serve) -> None:
    assert isinstance(visit(serve(answers(root=Said("", 302, "/"))), APP, "/"), Malformed)
    assert isinstance(visit(Sites(answers(), port=free_port()), APP, "/"), Refused)
