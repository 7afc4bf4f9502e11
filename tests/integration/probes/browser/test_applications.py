"""Pages of applications as their sources make them, reduced to what is looked at: a no is no broken page."""

import json
import time
from collections.abc import Callable, Iterator, Mapping
from contextlib import contextmanager
from typing import NamedTuple

import pytest

from clusterspec.probes.browser.outcomes import Refused, Stuck
from clusterspec.probes.browser.session import PAGE_TIMEOUT_SECONDS, Browser, Visitor
from clusterspec.probes.browser.site import Held, Site
from clusterspec.probes.products.catalogue import APPLICATIONS
from clusterspec.probes.products.harbor import pages as harbor_pages
from clusterspec.probes.products.vault import pages as vault_pages
from tests.recorded import answers
from tests.unit.probes.browser.places import Reply, World, listening_site

gitea, grafana, harbor, matrix, vault = (
    APPLICATIONS[name].pages for name in ("gitea", "grafana", "harbor", "matrix", "vault")
)
LOGIN = "/user/oauth2/identity"
SITE = Site(f"http://app.example{LOGIN}", "people")
FORM = "<title>Settings</title><input id=username value=ada>"
HOME = '<title>Gitea</title><a href="/user/login?redirect_to=%2f">Sign In</a>'
OTHER = "<title>Whatever</title>"
BROKEN = (404, 500)


def page(status: int = 200, text: str = OTHER, **headers: str) -> Reply:
    return status, {name.replace("_", "-"): value for name, value in headers.items()}, text


def sent(where: str) -> Reply:
    return page(303, "", Location=where)


def json_reply(status: int, document: object = None) -> Reply:
    return page(status, json.dumps(document), Content_Type="application/json")


Replies = Mapping[str, Reply | Callable[[Mapping[str, str]], Reply]]


class Window(NamedTuple):
    """A window, and what its application answers now."""

    visitor: Visitor
    replies: dict


@pytest.fixture(scope="module")
def window(browser: Browser) -> Iterator[Window]:
    """One for all tests: to open a window takes longer than most of them."""
    replies = {}

    def answer(_method: str, path: str, headers: Mapping[str, str]) -> Reply:
        reply = replies.get(path.partition("?")[0], page())
        return reply(headers) if callable(reply) else reply

    with (
        listening_site(answer) as port,
        browser.visitor(World({"app.example": port, "auth.example": port})) as visitor,
    ):
        yield Window(visitor, replies)


@contextmanager
def app(window: Window, replies: Replies) -> Iterator[Visitor]:
    """The window, as new, at an application that answers so by its paths; any other path is an empty page."""
    visitor = window.visitor
    for other in visitor.context.pages:
        if other is not visitor.page:
            other.close()
    visitor.page.set_default_timeout(PAGE_TIMEOUT_SECONDS * 1000)
    window.replies.clear()
    visitor.open("http://app.example/there")
    visitor.page.evaluate("localStorage.clear(); sessionStorage.clear()")
    visitor.context.clear_cookies()
    window.replies.update(replies)
    if "/there" in replies:
        visitor.open("http://app.example/there")
    yield visitor


# Gitea


@pytest.mark.parametrize(
    ("reply", "said"),
    [(page(200), True), (page(403, "Forbidden"), False)],
)
def test_gitea_admin_status_follows_access_to_the_admin_page(
    window: Window, reply: Reply, *, said: bool
) -> None:
    replies = {"/-/admin": lambda headers: reply if headers.get("Cookie") else sent("/user/login")}
    with app(window, replies) as visitor:
        visitor.page.evaluate("document.cookie = 'i_like_gitea=ada'")
        assert gitea.is_administrator(visitor.page, SITE) is said


@pytest.mark.parametrize("reply", [*map(page, BROKEN), sent("/user/login"), sent("/"), page(200)])
def test_gitea_admin_status_is_inconclusive_after_an_error_a_redirect_or_anonymous_access(
    window: Window, reply: Reply
) -> None:
    with app(window, {"/-/admin": reply}) as visitor:
        assert isinstance(gitea.is_administrator(visitor.page, SITE), Stuck)


@pytest.mark.parametrize(
    ("reply", "said"),
    [(page(200, FORM), True), (sent("/user/login?redirect_to=%2fuser%2fsettings"), False)],
)
def test_gitea_login_state_follows_access_to_the_settings_page(
    window: Window, reply: Reply, *, said: bool
) -> None:
    with app(window, {"/user/settings": reply}) as visitor:
        assert gitea.signed_in(visitor.page, SITE) is said


@pytest.mark.parametrize("reply", [page(200), sent("/"), *map(page, BROKEN)])
def test_gitea_login_state_is_inconclusive_after_an_unexpected_response(window: Window, reply: Reply) -> None:
    with app(window, {"/user/settings": reply}) as visitor:
        assert isinstance(gitea.signed_in(visitor.page, SITE), Stuck)


@pytest.mark.parametrize("ends", [True, False])
def test_gitea_accepts_an_old_session_cookie_unless_logout_revoked_it(window: Window, *, ends: bool) -> None:
    sessions = {"i_like_gitea=ada"}

    def settings(headers: Mapping[str, str]) -> Reply:
        return page(200, FORM) if headers.get("Cookie") in sessions else sent("/user/login")

    def logout(_headers: Mapping[str, str]) -> Reply:
        if ends:
            sessions.clear()
        return page(200, "", Set_Cookie="i_like_gitea=; Max-Age=0; HttpOnly; Path=/")

    replies = {
        "/callback": page(200, "", Set_Cookie="i_like_gitea=ada; HttpOnly; Path=/"),
        "/user/settings": settings,
        "/user/logout": logout,
    }
    with app(window, replies) as visitor:
        visitor.open("http://app.example/callback")
        held = gitea.held(visitor.page, SITE)
        assert held
        assert "ada" not in str(held)
        gitea.sign_out(visitor.page, SITE)
        assert gitea.signed_in(visitor.page, SITE) is False
        assert gitea.accepts(visitor.page, SITE, held) is not ends
        assert gitea.signed_in(visitor.page, SITE) is False


def test_gitea_before_1_26_is_signed_out_by_a_post_with_a_csrf_token(window: Window) -> None:
    sessions, recorded = {"i_like_gitea=ada"}, answers("gitea")

    def settings(headers: Mapping[str, str]) -> Reply:
        known = headers.get("Cookie") in sessions
        return page(200, recorded["/user/settings"].text) if known else sent("/user/login")

    def logout(headers: Mapping[str, str]) -> Reply:
        if headers.get("X-Csrf-Token") != "a-token":
            return page(400, recorded["POST /user/logout, without a token"].text)
        sessions.clear()
        return page(200, recorded["POST /user/logout"].text)

    replies = {
        "/callback": page(200, "", Set_Cookie="i_like_gitea=ada; HttpOnly; Path=/"),
        "/user/settings": settings,
        "/user/logout": logout,
    }
    with app(window, replies) as visitor:
        visitor.open("http://app.example/callback")
        gitea.sign_out(visitor.page, SITE)
        assert gitea.signed_in(visitor.page, SITE) is False


def test_gitea_login_starts_from_the_front_page(window: Window) -> None:
    replies = {
        "/": page(200, HOME),
        "/user/login": page(200, f'<a href="{LOGIN}">Identity</a>'),
        LOGIN: sent("http://auth.example/realms/platform"),
    }
    with app(window, replies) as visitor:
        opened = gitea.begin(visitor.page, SITE)
        assert opened is visitor.page
        assert visitor.page.url == "http://auth.example/realms/platform"


@pytest.mark.parametrize("front", [sent("/user/login"), sent(LOGIN)])
def test_gitea_login_follows_a_redirect_from_the_front_page(window: Window, front: Reply) -> None:
    replies = {
        "/": front,
        "/user/login": page(200, f'<a href="{LOGIN}">Identity</a>'),
        LOGIN: sent("http://auth.example/realms/platform"),
    }
    with app(window, replies) as visitor:
        assert gitea.begin(visitor.page, SITE) is visitor.page
        assert visitor.page.url == "http://auth.example/realms/platform"


@pytest.mark.parametrize(
    ("replies", "because"),
    [
        ({"/": page(500, HOME)}, "its front page is HTTP 500"),
        ({"/": page(200)}, "there is no link to the sign-in"),
        ({"/": page(200, HOME)}, "there is no link to the identity provider"),
        ({"/": page(200, HOME.replace("<a", "<a hidden"))}, "there is no link to the sign-in"),
    ],
)
def test_gitea_login_is_stuck_if_the_front_page_fails_or_a_link_is_missing(
    window: Window, replies: Mapping[str, Reply], because: str
) -> None:
    with app(window, replies) as visitor:
        stuck = gitea.begin(visitor.page, SITE)
    assert isinstance(stuck, Stuck)
    assert stuck.because == because


@pytest.mark.parametrize("name", ["gitea", "grafana", "harbor", "vault"])
def test_every_application_reports_a_broken_front_page(window: Window, name: str) -> None:
    with app(window, {"/": page(502)}) as visitor:
        visitor.page.set_default_timeout(2000)
        stuck = APPLICATIONS[name].pages.begin(visitor.page, SITE)
    assert isinstance(stuck, Stuck)
    assert stuck.because == "its front page is HTTP 502"


# Grafana


@pytest.mark.parametrize(
    ("roles", "is_server_admin", "expected"),
    [
        (["Admin"], False, True),
        (["Editor", "Admin"], False, True),
        (["Viewer"], False, False),
        (["Editor"], False, False),
        (["None"], False, False),
        (["Viewer"], True, True),
    ],
)
def test_grafana_administrators_are_server_or_organization_admins(
    window: Window, roles: list[str], *, is_server_admin: bool, expected: bool
) -> None:
    replies = {
        "/api/user": json_reply(200, {"isGrafanaAdmin": is_server_admin}),
        "/api/user/orgs": json_reply(200, [{"role": role} for role in roles]),
    }
    with app(window, replies) as visitor:
        assert grafana.is_administrator(visitor.page, SITE) is expected


def test_a_grafana_role_is_inconclusive_if_the_user_endpoint_fails(window: Window) -> None:
    replies = {"/api/user": json_reply(503), "/api/user/orgs": json_reply(200, [{"role": "Viewer"}])}
    with app(window, replies) as visitor:
        assert isinstance(grafana.is_administrator(visitor.page, SITE), Stuck)


@pytest.mark.parametrize(
    "reply",
    [
        json_reply(200, [{"role": "Owner"}]),
        json_reply(200, []),
        json_reply(200, {}),
        json_reply(401),
        json_reply(403),
        json_reply(503),
        page(200),
    ],
)
def test_grafana_admin_status_is_inconclusive_for_unknown_roles_or_errors(
    window: Window, reply: Reply
) -> None:
    with app(window, {"/api/user": json_reply(200, {}), "/api/user/orgs": reply}) as visitor:
        assert isinstance(grafana.is_administrator(visitor.page, SITE), Stuck)


# Harbor


@pytest.mark.parametrize(
    "destination",
    ["http://auth.example/realms/platform", "http://app.example/harbor/projects"],
    ids=["login form", "existing provider session"],
)
@pytest.mark.parametrize(
    "action",
    [
        "document.body.innerHTML = '<a href=/c/oidc/login><button id=log_oidc>Login</button></a>'",
        "location.href = '/c/oidc/login?redirect_url=/harbor/projects'",
    ],
    ids=["button", "primary_auth_mode"],
)
def test_harbor_starts_a_login_after_its_portal_has_loaded(
    window: Window, action: str, destination: str
) -> None:
    portal = f"<body><script>onload = () => setTimeout(() => {{ {action} }}, 300)</script>"
    with app(window, {"/": page(200, portal), "/c/oidc/login": sent(destination)}) as visitor:
        assert harbor.begin(visitor.page, SITE) is visitor.page
        assert visitor.page.url == destination


def test_harbor_without_oidc_names_the_setting(window: Window, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(harbor_pages, "PAGE_TIMEOUT_SECONDS", 0.2)
    with app(window, {}) as visitor:
        outcome = harbor.begin(visitor.page, SITE)
    assert isinstance(outcome, Stuck)
    assert "`auth_mode`" in outcome.because


def test_harbor_without_automatic_onboarding_names_the_setting(window: Window) -> None:
    replies = {
        "/there": sent("/oidc-onboard?username=ada&redirect_url="),
        "/api/v2.0/users/current": json_reply(401),
    }
    with app(window, replies) as visitor:
        outcome = harbor.landed(visitor.page, SITE)
    assert isinstance(outcome, Refused)
    assert "`oidc_auto_onboard`" in outcome.message


@pytest.mark.parametrize("flag", ["sysadmin_flag", "admin_role_in_auth"])
@pytest.mark.parametrize("called", [True, False])
@pytest.mark.parametrize(("status", "may"), [(200, True), (403, False)])
def test_harbor_admin_status_is_inconclusive_if_the_flag_and_access_disagree(
    window: Window, flag: str, status: int, *, called: bool, may: bool
) -> None:
    me = {"username": "ada", "sysadmin_flag": False, flag: called}
    replies = {"/api/v2.0/users/current": json_reply(200, me), "/api/v2.0/configurations": json_reply(status)}
    with app(window, replies) as visitor:
        said = harbor.is_administrator(visitor.page, SITE)
    assert said is may if called is may else isinstance(said, Stuck)


@pytest.mark.parametrize("status", [401, *BROKEN])
def test_harbor_admin_status_is_inconclusive_after_an_unexpected_status(window: Window, status: int) -> None:
    replies = {"/api/v2.0/users/current": json_reply(200, {}), "/api/v2.0/configurations": json_reply(status)}
    with app(window, replies) as visitor:
        assert isinstance(harbor.is_administrator(visitor.page, SITE), Stuck)


@pytest.mark.parametrize("second", [True, False])
def test_harbor_sign_out_falls_back_to_the_oidc_logout_endpoint(window: Window, *, second: bool) -> None:
    asked = list[str]()

    def ends(_headers: Mapping[str, str]) -> Reply:
        asked.append("ended")
        return page()

    recorded = answers("harbor")["/c/log_out"]
    refused = page(recorded.status, recorded.text)
    with app(window, {"/c/log_out": refused if second else ends, "/c/oidc/logout": ends}) as visitor:
        harbor.sign_out(visitor.page, SITE)
    assert asked == ["ended"]


# Grafana and Harbor: an API that takes the session


@pytest.mark.parametrize(("name", "path"), [("grafana", "/api/user"), ("harbor", "/api/v2.0/users/current")])
@pytest.mark.parametrize(
    ("status", "said"), [(200, True), (401, False), (403, None), (404, None), (500, None)]
)
def test_session_is_valid_on_200_invalid_on_401_and_otherwise_inconclusive(
    window: Window,
    name: str,
    path: str,
    status: int,
    said: bool | None,  # noqa: FBT001 - what is said
) -> None:
    with app(window, {path: json_reply(status, {"login": "ada", "username": "ada"})}) as visitor:
        seen = APPLICATIONS[name].pages.signed_in(visitor.page, SITE)
        again = APPLICATIONS[name].pages.accepts(visitor.page, SITE, Held())
    for each in (seen, again):
        assert isinstance(each, Stuck) if said is None else each is said


# Matrix


@pytest.mark.parametrize(
    ("reply", "said"),
    [
        (json_reply(200, {}), True),
        (json_reply(403, {"errcode": "M_FORBIDDEN"}), False),
        (json_reply(403, {"errcode": "M_USER_DEACTIVATED"}), None),
        (page(403, "nginx"), None),
        (json_reply(404, {"errcode": "M_UNRECOGNIZED"}), None),
        (json_reply(401, {"errcode": "M_UNKNOWN_TOKEN"}), None),
        (page(502), None),
    ],
)
def test_synapse_non_admin_requires_m_forbidden(window: Window, reply: Reply, said: bool | None) -> None:  # noqa: FBT001 - what is said
    with app(window, {"/_synapse/admin/v1/registration_tokens": reply}) as visitor:
        seen = matrix.is_administrator(visitor.page, SITE)
    assert isinstance(seen, Stuck) if said is None else seen is said


# Vault


@pytest.mark.parametrize("name", ["auth-method", "selectedAuthMethod"])
def test_vault_oidc_method_is_selected_with_the_current_or_old_field_name(window: Window, name: str) -> None:
    choice = answers("vault")["/ui/vault/auth"].text.replace("selectedAuthMethod", name)
    with app(window, {"/": page(200, choice)}) as visitor:
        visitor.open("http://app.example/")
        visitor.page.set_default_timeout(2000)
        vault_pages._select_oidc_method(visitor.page, SITE)
        assert visitor.page.locator("select").input_value() == "oidc"


@pytest.mark.parametrize(
    "click",
    [
        "window.open('/provider')",
        "this.onclick = () => window.open('/provider')",
        "this.disabled = true; setTimeout(() => window.open('/provider'), 5000)",
    ],
    ids=["at once", "at the second click", "while the second click waits"],
)
def test_vault_login_popup_is_found_even_if_it_opens_late(
    window: Window, monkeypatch: pytest.MonkeyPatch, click: str
) -> None:
    monkeypatch.setattr(vault_pages, "_CLICK_RETRY_MS", 4000.0)
    button = f'<button onclick="{click}">Sign in with OIDC</button>'
    with app(window, {"/there": page(200, button)}) as visitor:
        assert vault_pages._open_login_popup(visitor.page).url == "http://app.example/provider"


def test_vault_login_failure_ends_the_wait_but_an_earlier_alert_does_not(window: Window) -> None:
    later = "setTimeout(() => document.querySelector('p').textContent = 'Vault login failed.', 1500)"
    text = f'<p class="hds-alert--color-critical">Missing auth_url.</p><script>{later}</script>'
    with app(window, {"/there": page(200, text)}) as visitor:
        began = time.monotonic()
        assert vault.landed(visitor.page, SITE) == Refused("Vault", "Vault login failed.")
        assert time.monotonic() - began < PAGE_TIMEOUT_SECONDS


def of_a_token(good: Reply, otherwise: Reply) -> Callable[[Mapping[str, str]], Reply]:
    return lambda headers: good if headers.get("X-Vault-Token") == "hvs.good" else otherwise


KEEP = """localStorage.setItem("vault-oidc☃1", JSON.stringify({token: "hvs.good"}))"""
SELF = "/v1/auth/token/lookup-self"


@pytest.mark.parametrize(
    ("policies", "itself", "said"),
    [
        (json_reply(200, {}), json_reply(200, {}), True),
        (json_reply(403), json_reply(200, {}), False),
        (json_reply(403), json_reply(403), None),
        (json_reply(403), json_reply(503), None),
        (json_reply(404), json_reply(200, {}), None),
        (json_reply(503), json_reply(503), None),
    ],
)
def test_vault_denial_means_non_admin_only_with_a_valid_token(
    window: Window,
    policies: Reply,
    itself: Reply,
    said: bool | None,  # noqa: FBT001 - what is said
) -> None:
    refused = json_reply(403)
    replies = {"/v1/sys/policies/acl": of_a_token(policies, refused), SELF: of_a_token(itself, refused)}
    with app(window, replies) as visitor:
        visitor.page.evaluate(KEEP)
        seen = vault.is_administrator(visitor.page, SITE)
    assert isinstance(seen, Stuck) if said is None else seen is said


def test_vault_admin_status_is_inconclusive_without_a_token(window: Window) -> None:
    with app(window, {"/v1/sys/policies/acl": json_reply(403), SELF: json_reply(403)}) as visitor:
        assert isinstance(vault.is_administrator(visitor.page, SITE), Stuck)


@pytest.mark.parametrize(("status", "said"), [(200, True), (403, False), (404, None), (503, None)])
def test_saved_vault_token_is_tested_after_the_browser_has_dropped_it(
    window: Window,
    status: int,
    said: bool | None,  # noqa: FBT001 - what is said
) -> None:
    with app(window, {SELF: of_a_token(json_reply(status, {}), json_reply(403))}) as visitor:
        visitor.page.evaluate(KEEP)
        held = vault.held(visitor.page, SITE)
        visitor.page.evaluate("localStorage.clear()")
        assert vault.signed_in(visitor.page, SITE) is False
        seen = vault.accepts(visitor.page, SITE, held)
    assert isinstance(seen, Stuck) if said is None else seen is said
    assert "hvs.good" not in repr(held)


@pytest.mark.parametrize(
    ("path", "shown", "message"),
    [
        ("/user/login", "<p class=flash-error>Access denied.</p>", "Access denied."),
        (
            "/user/link_account",
            "",
            "Gitea did not create an account for the user, and asks to link an existing one.",
        ),
    ],
)
def test_a_hidden_error_template_is_not_the_reason_for_a_refusal(window, path, shown, message):
    hidden = '<div hidden class="ui negative message">Could not read your security key.</div>'
    with app(window, {path: page(200, hidden + shown)}) as visitor:
        visitor.page.goto(f"{SITE.url}{path}")
        assert gitea.landed(visitor.page, SITE) == Refused("Gitea", message)
