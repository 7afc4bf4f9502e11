"""A login acts only on pages that belong to it, and keeps its password from other hosts and from a second attempt."""

from base64 import b64encode

import pytest

from clusterspec.probes import refusals
from clusterspec.probes.browser.outcomes import Arrived, Refused, Stuck
from clusterspec.probes.browser.request_guard import carries_secret
from clusterspec.probes.browser.screens import Control
from tests.unit.probes.browser.pages import (
    APP,
    AT,
    CALLBACK,
    FORM,
    FRONT,
    NAME,
    OWN_FORM,
    PROVIDER_FORM,
    RETURN,
    SECRET,
    SIGN_OUT,
    Script,
    authorize,
    see,
)
from tests.unit.probes.browser.replay import classify, replay

OWN_AUTHORIZE = f"{FRONT}auth/authorize"


def desk(url=FRONT, *via, **fields):
    return see(url, "Open invoices", ["Approve", "Continue", "Skip"], via=via, **fields)


def own_provider(redirect_uri):
    return see(authorize(OWN_AUTHORIZE, redirect_uri), "Welcome", FORM, via=[FRONT])


@pytest.mark.parametrize(
    ("form", "application"),
    [
        (own_provider("/callback"), desk(FRONT, CALLBACK)),
        (own_provider("../callback"), desk(FRONT, CALLBACK)),
        (own_provider(""), desk(FRONT, RETURN)),
        (own_provider(CALLBACK), desk()),
        (own_provider(CALLBACK), desk(f"{FRONT}approval")),
        (own_provider(CALLBACK), desk(OWN_AUTHORIZE, is_submission=True)),
        (own_provider(CALLBACK), desk(f"{FRONT}auth/users?client_id=a", RETURN)),
        (PROVIDER_FORM, desk(f"{AT}dashboard")),
        (PROVIDER_FORM, desk(f"{AT}consent", RETURN)),
        (see(f"{AT}login", "Welcome", FORM, via=[FRONT]), desk(f"{AT}login", is_submission=True)),
        (see(f"{AT}?rd={FRONT}", "Welcome", FORM, via=[FRONT]), desk(f"{AT}consent", FRONT)),
    ],
)
def test_a_page_after_the_password_gets_no_click_unless_it_belongs_to_the_login(form, application):
    script = Script(form, application)
    assert not isinstance(replay(script), Arrived)
    assert script.clicks == []


@pytest.mark.parametrize(
    ("form", "url", "fields"),
    [
        (own_provider("/callback"), authorize(OWN_AUTHORIZE, "/callback"), {}),
        (own_provider(CALLBACK), f"{FRONT}auth/approval", {}),
        (own_provider(CALLBACK), f"{FRONT}consent?client_id=app", {}),
        (PROVIDER_FORM, f"{AT}approval", {}),
        (PROVIDER_FORM, f"{AT}next?client_id=app", {}),
        (PROVIDER_FORM, f"{AT}check", {"is_submission": True}),
        (PROVIDER_FORM, f"{AT}auth#step", {}),
        (see(f"{AT}?rd={FRONT}", "Welcome", FORM, via=[FRONT]), f"{AT}info?rd={FRONT}", {}),
        (see(f"{AT}?SAMLRequest=a", "Welcome", FORM, via=[FRONT]), f"{AT}consent", {}),
    ],
)
def test_a_consent_page_of_a_pending_login_is_accepted(form, url, fields):
    script = Script(
        form, see(url, "Share?", ["Approve"], **fields), see(controls=[SIGN_OUT, "Approve"], via=[RETURN])
    )
    assert replay(script) == Arrived(FRONT)
    assert script.clicks == ["Approve"]


@pytest.mark.parametrize(
    "page",
    [
        see(controls=["Revoke OAuth token", "Continue with payment", "Use password"]),
        see(controls=[SIGN_OUT, Control(0, "button", "SSO", url=f"{FRONT}settings/sso")]),
        see(controls=[NAME, SECRET, Control(0, "button", "Add user", submits=True)]),
        see(
            "https://www.example.org/notes",
            controls=[Control(0, "text", "New note"), "Continue"],
            via=[FRONT],
        ),
        desk("https://www.example.org/desk", FRONT),
    ],
)
def test_an_application_without_a_login_is_not_operated(page):
    script = Script(page, hosts=[APP, "www.example.org"])
    assert isinstance(replay(script), Stuck)
    assert script.actions == [f"open {FRONT}"]


@pytest.mark.parametrize(
    "page",
    [
        see(text="Sign in to Notes", controls=["Continue with Dex"]),
        see(f"{FRONT}login", controls=["Continue with Dex"]),
        see(controls=["Continue with Dex"], status=403),
        see(controls=[*FORM, "Company SSO"]),
        see(controls=["SSO"]),
        see(controls=[Control(0, "button", "Our members", url=f"{FRONT}oauth2/start")]),
    ],
)
def test_the_sso_button_of_a_login_page_is_clicked(page):
    script = Script(page, PROVIDER_FORM, see(controls=[SIGN_OUT], via=[RETURN]))
    assert replay(script) == Arrived(FRONT)
    assert script.clicks == [page.screen.buttons[-1].label]


@pytest.mark.parametrize(
    ("page", "clicks"),
    [
        (desk(), []),
        (see(controls=["Password"]), ["Password"]),
        (see(text="Sign in", controls=["Next"]), ["Next"]),
    ],
)
def test_a_page_after_the_username_gets_a_click_only_on_the_way_to_the_password(page, clicks):
    script = Script(
        see(f"{FRONT}login", controls=[NAME]), page, see(controls=[SECRET]), see(controls=[SIGN_OUT])
    )
    replay(script)
    assert script.clicks == clicks


@pytest.mark.parametrize(
    ("page", "options", "clicks"),
    [
        (see(controls=["Weiter", SIGN_OUT]), {}, []),
        (see(controls=["Weiter"]), {"with_session": see()}, []),
        (see(controls=["Weiter"], texts=("Notes",)), {"success_text": "Notes"}, []),
        (see(controls=["Weiter"]), {}, ["Weiter"]),
        (see(controls=["Weiter"]), {"success_text": "Hi"}, ["Weiter"]),
    ],
)
def test_a_named_button_is_clicked_only_while_the_login_is_unfinished(page, options, clicks):
    script = Script(OWN_FORM, page, see(controls=[SIGN_OUT], texts=("Hi",)), buttons=["Weiter"], **options)
    assert replay(script) == Arrived(FRONT)
    assert script.clicks == clicks


@pytest.mark.parametrize(
    ("after_password", "result", "is_sent_again"),
    [
        (see(FRONT, "Invalid password", FORM), "failed", False),
        (see(status=500), "failed", False),
        (see(controls=[SIGN_OUT]), "signed in", True),
        (see(status=403), "denied", True),
    ],
)
def test_only_an_accepted_password_is_sent_in_a_later_login(tmp_path, after_password, result, is_sent_again):
    with refusals.use_ledger(refusals.Ledger(tmp_path / "run", tmp_path / "lasting", b"key")):
        first, second = (Script(OWN_FORM, after_password, with_session=after_password) for _ in range(2))
        assert classify(replay(first)) == result
        assert (replay(second) != Refused(APP, refusals.NOT_SENT_AGAIN)) is is_sent_again
    assert bool(second.inputs) is is_sent_again


SECRET_TEXT = 'p+ä "&1'
ENCODED = b64encode(f"anna:{SECRET_TEXT}".encode()).decode()


@pytest.mark.parametrize(
    ("query", "headers", "body", "is_carried"),
    [
        ("", {}, "pw=p%2B%C3%A4+%22%261", True),
        ("", {}, "pw=p+%C3%A4%20%22%261", True),
        ("", {}, '{"pw": "p+ä \\"&1"}', True),
        ("", {}, '["!p+ä \\"&1!"]', True),
        ("", {}, SECRET_TEXT, True),
        ("pw=p%2B%C3%A4+%22%261", {}, "", True),
        ("", {"Authorization": f"Basic {ENCODED}"}, "", True),
        ("", {"X-Key": f"Two words {ENCODED}"}, "", True),
        ("", {"X-Key": SECRET_TEXT}, "", True),
        ("pw=ap%2B%C3%A4+%22%261", {}, "", False),
        ("", {"Referer": SECRET_TEXT}, "", False),
        ("", {}, '{"pw": "+ä \\"&1", "other": "p+ä \\"&"}', False),
    ],
)
def test_a_password_is_recognized_in_each_encoding_of_a_request(query, headers, body, is_carried):
    assert carries_secret(f"{AT}?{query}", headers, body, SECRET_TEXT) is is_carried
