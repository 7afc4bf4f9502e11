"""A session is proven by a URL that offers a login without it, and no longer does with it."""

from dataclasses import replace

import pytest

from clusterspec.probes.browser.errors import BrowserError
from clusterspec.probes.browser.login_engine import comparison
from clusterspec.probes.browser.login_engine.progress import Comparison
from clusterspec.probes.browser.outcomes import Arrived, Stuck
from clusterspec.probes.browser.screens import Control
from tests.unit.probes.browser.pages import (
    AT,
    FOOTER,
    FORM,
    FRONT,
    NAME,
    OWN_FORM,
    PROVIDER_FORM,
    RETURN,
    SIGN_IN,
    SIGN_OUT,
    Script,
    authorize,
    begin,
    see,
)
from tests.unit.probes.browser.replay import replay

NOTES, LOGIN_URL = see(), f"{FRONT}login"
STILL_ASKS, AGAIN = f"{FRONT} still asks for or offers a login", f"{FRONT} starts a login again"
NO_LOGIN = f"{FRONT} offers no login to a visitor either"
DOCS = Control(0, "button", "OAuth guide", url=f"{FRONT}docs")
RELOGIN = [FRONT, authorize(), RETURN]
TABS = ["add a tab without the session", f"open {FRONT}", "close the tab"]


def compare(anonymous, with_session, **request):
    script = Script(anonymous=anonymous, with_session=with_session, **request)
    return comparison.compare_sessions(script, begin(NOTES, has_session=True, **request), 5.0), script


@pytest.mark.parametrize(
    ("anonymous", "with_session", "result"),
    [
        (OWN_FORM, NOTES, ()),
        (see(controls=[SIGN_IN]), NOTES, ()),
        (see(text="", status=401), NOTES, ()),
        (see(AT, via=[FRONT]), NOTES, ()),
        (see(authorize(f"{FRONT}auth"), via=[FRONT]), NOTES, ()),
        (see(LOGIN_URL, controls=[NAME], via=[FRONT]), NOTES, ()),
        (see(text="x" * 2000, controls=[*FORM[:2], "Delete"]), NOTES, ()),
        (see(text="Notes|Log in"), NOTES, ()),
        (see(controls=[SIGN_IN, DOCS]), see(controls=[DOCS]), ()),
        (NOTES, see(controls=[SIGN_OUT]), ()),
        (NOTES, see(hidden_sign_out=True), ()),
        (PROVIDER_FORM, see(via=RELOGIN), ()),
        (PROVIDER_FORM, see(f"{FRONT}home", visited=(*RELOGIN, FRONT)), ()),
        (PROVIDER_FORM, see(visited=tuple(RELOGIN)), ()),
        (PROVIDER_FORM, see(f"{FRONT}home", via=[FRONT]), ()),
        (OWN_FORM, OWN_FORM, (STILL_ASKS,)),
        (OWN_FORM, see(LOGIN_URL, controls=[*FORM, SIGN_OUT]), (STILL_ASKS,)),
        (OWN_FORM, see(controls=[SIGN_IN]), (STILL_ASKS,)),
        (NOTES, NOTES, (NO_LOGIN,)),
        (see(hidden_sign_out=True), see(hidden_sign_out=True), (NO_LOGIN,)),
        (see("chrome-error://chromewebdata/", failure="refused"), NOTES, (NO_LOGIN,)),
        (see(controls=[DOCS]), see(controls=[DOCS]), (f"{FRONT} still offers a login",)),
        (OWN_FORM, see(failure="refused"), ("refused",)),
        (OWN_FORM, see(status=400), (f"{FRONT} returns HTTP 400: Notes",)),
        (OWN_FORM, see(status=403), (f"{FRONT} returns HTTP 403: Notes", True)),
        (OWN_FORM, see(content={"heading": "Forbidden"}), (f"{FRONT} returns HTTP 200: Notes", True)),
        (see(status=403), see(status=403), (f"{FRONT} returns HTTP 403: Notes",)),
        (PROVIDER_FORM, see(f"{FRONT}error", via=RELOGIN), (AGAIN,)),
        (PROVIDER_FORM, see(AT, controls=[SIGN_OUT], via=[FRONT]), (AGAIN,)),
        (PROVIDER_FORM, see(via=[FRONT, authorize()]), (AGAIN,)),
        (OWN_FORM, see(text=""), (AGAIN,)),
    ],
)
def test_only_a_login_that_has_gone_proves_a_session(anonymous, with_session, result):
    assert compare(anonymous, with_session)[0] == Comparison(*result)


@pytest.mark.parametrize(
    ("anonymous", "with_session", "overrides"),
    [
        (see(controls=[Control(0, "text", "Kennung")]), NOTES, {"username_field": "Kennung"}),
        (see(controls=[Control(0, "text", "Wort")]), NOTES, {"password_field": "Wort"}),
        (see(controls=["Los"]), NOTES, {"buttons": ["Los"]}),
        (see(controls=["Mit Dex"]), NOTES, {"button": "dex"}),
        (see(controls=[SIGN_IN]), see(controls=[SIGN_IN], texts=("Notes",)), {"success_text": "Notes"}),
    ],
)
def test_the_names_in_a_scenario_count_in_the_comparison(anonymous, with_session, overrides):
    assert compare(anonymous, with_session)[0].problem
    assert compare(anonymous, with_session, **overrides)[0] == Comparison()


@pytest.mark.parametrize(
    ("url", "at_root", "result"),
    [
        (LOGIN_URL, NOTES, ()),
        (LOGIN_URL, OWN_FORM, (f"{LOGIN_URL} still asks for or offers a login",)),
        (LOGIN_URL, see(status=403), (f"{FRONT} returns HTTP 403: Notes", True)),
        (f"{FRONT}notes", NOTES, (f"{FRONT}notes still asks for or offers a login",)),
    ],
)
def test_the_root_replaces_a_login_page_that_everyone_sees(url, at_root, result):
    assert compare(OWN_FORM, {url: OWN_FORM, FRONT: at_root}, url=url)[0] == Comparison(*result)


def test_a_script_that_shows_the_login_late_gets_as_long_with_the_session():
    shell = [see(controls=["Menu"])] * 8
    assert compare([*shell, OWN_FORM], [*shell, *shell, OWN_FORM])[0] == Comparison(STILL_ASKS)


def test_a_script_may_show_a_login_until_it_has_loaded_the_session():
    assert compare(OWN_FORM, [OWN_FORM] * 12 + [NOTES])[0] == Comparison()


@pytest.mark.parametrize(
    ("anonymous", "with_session", "seconds"),
    [
        (OWN_FORM, see(controls=[SIGN_OUT]), 1.2),
        (OWN_FORM, NOTES, 2.1),
        (OWN_FORM, OWN_FORM, 6.0),
        (OWN_FORM, see(is_awaiting_content=True), 11.7),
        ([see(text="")] * 100 + [OWN_FORM], [see(text="")] * 100 + [NOTES], 62.1),
        ([replace(NOTES, screen=None), see(is_navigating=True), OWN_FORM], NOTES, 2.7),
        (OWN_FORM, see(text=""), 60.6),
    ],
)
def test_a_comparison_waits_only_as_long_as_its_pages_need(anonymous, with_session, seconds):
    assert compare(anonymous, with_session)[1].now == pytest.approx(seconds, abs=0.31)


def test_a_url_that_does_not_load_again_proves_nothing(monkeypatch):
    def fail(_self, _url):
        raise BrowserError("reset")

    monkeypatch.setattr(Script, "open", fail)
    monkeypatch.setattr(Script, "classify_error", lambda _self, error: error.message, raising=False)
    assert compare(OWN_FORM, NOTES)[0] == Comparison(f"{FRONT} does not load again: reset")


def test_a_saved_session_needs_only_the_side_without_the_session():
    script = Script(NOTES)
    assert replay(script, has_session=True) == Arrived(FRONT)
    assert script.actions == [f"open {FRONT}", *TABS]


@pytest.mark.parametrize("is_known", [False, True])
def test_a_sign_out_control_that_visitors_see_does_not_prove_a_saved_session(is_known):
    shell, dialog = see(controls=[SIGN_OUT]), see(controls=[SIGN_OUT, *FORM])
    script = Script([shell] * 6 + [dialog], anonymous=dialog)
    assert not isinstance(
        replay(script, has_session=True, signed_out_page=dialog if is_known else None), Arrived
    )


def test_a_sign_out_control_that_visitors_are_known_to_lack_saves_the_comparison():
    script = Script(see(controls=[SIGN_OUT]))
    assert replay(script, has_session=True, signed_out_page=OWN_FORM) == Arrived(FRONT)
    assert script.actions == [f"open {FRONT}"]


def test_a_saved_session_is_not_proven_by_a_page_that_everyone_gets():
    outage = see(text="Down for maintenance")
    assert isinstance(replay(Script(outage, anonymous=outage), has_session=True), Stuck)


def test_a_page_that_keeps_changing_is_compared_three_times():
    class Changing(Script):
        def observe(self):
            seen = super().observe()
            changed = see(controls=[str(len(self.actions)), *FOOTER]).screen
            return replace(seen, screen=changed) if self.actions[-1] == "close the tab" else seen

    script = Changing(OWN_FORM, NOTES)
    assert "nothing shows that the user is signed in" in str(replay(script))
    assert script.actions.count(TABS[0]) == 3


@pytest.mark.parametrize(("last", "outcome"), [(see(controls=[SIGN_OUT]), Arrived), (None, Stuck)])
def test_time_spent_polling_a_busy_page_does_not_count_against_the_callback(last, outcome):
    redeeming = see(RETURN, "Checking", via=[authorize()])
    script = Script()
    script._act = lambda _action: None
    script._polls = [(16.0, redeeming)] * 3 + [(0.1, replace(last or redeeming, visited=redeeming.visited))]
    assert isinstance(replay(script), outcome)
