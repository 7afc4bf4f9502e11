"""When the engine accepts a verdict, what it tries first, and what it records about the password."""

from contextlib import nullcontext
from dataclasses import replace

import pytest

from clusterspec.probes import refusals
from clusterspec.probes.browser.outcomes import Arrived, Refused, Stuck
from tests.unit.probes.browser.pages import (
    APP,
    AT,
    CODE,
    FORM,
    FRONT,
    OWN_FORM,
    PROVIDER,
    PROVIDER_FORM,
    RETURN,
    SIGN_IN,
    SIGN_OUT,
    Script,
    authorize,
    see,
)
from tests.unit.probes.browser.replay import PASSWORD, replay

HOME, DEEP_LINK = see(controls=[SIGN_OUT]), f"{FRONT}notes/7"
INVALID = see(FRONT, "Invalid password", FORM, has_sent=True)
REFUSAL = refusals.Refusal(401)


@pytest.mark.parametrize(
    ("pages", "options", "seconds"),
    [
        ([OWN_FORM, HOME], {}, 0.9),
        ([OWN_FORM, replace(HOME, is_awaiting_content=True)], {}, 0.9),
        ([OWN_FORM, replace(HOME, is_awaiting_content=True, is_changing=True)], {}, 11.1),
        ([OWN_FORM, replace(HOME, is_changing=True)], {}, 1.2),
        ([PROVIDER_FORM, see(controls=[SIGN_OUT], via=[RETURN])], {}, 1.2),
        ([PROVIDER_FORM, see(controls=[SIGN_OUT], via=[RETURN], is_awaiting_content=True)], {}, 11.1),
        (
            [PROVIDER_FORM, see(via=[RETURN], texts=("Hi",), is_awaiting_content=True)],
            {"success_text": "Hi"},
            0.9,
        ),
        ([OWN_FORM, INVALID], {}, 2.1),
        ([OWN_FORM, replace(INVALID, is_awaiting_content=True)], {}, 12.0),
        ([OWN_FORM, see(failure="refused")], {}, 0.9),
        ([see()], {}, 15.6),
        ([see(is_awaiting_content=True)], {}, 60.0),
        ([see(status=400, is_awaiting_content=True)], {}, 15.6),
    ],
)
def test_a_verdict_is_final_once_it_has_lasted_for_its_wait(pages, options, seconds):
    script = Script(*pages, **options)
    replay(script)
    assert script.now == pytest.approx(seconds, abs=0.31)


@pytest.mark.parametrize(
    ("after_password", "attempt"),
    [
        (see(controls=[SIGN_OUT], via=[RETURN]), refusals.Attempt(accepted=True)),
        (see(via=[RETURN], status=500), refusals.Attempt(accepted=True, is_outage=True)),
        (see(f"{AT}check", "Invalid password", FORM), refusals.Attempt(refusal=REFUSAL)),
        (see(f"{AT}check", status=502), refusals.Attempt(refusal=REFUSAL, is_outage=True)),
        (see(f"{AT}check", controls=[CODE]), refusals.Attempt()),
    ],
)
def test_the_result_of_the_password_is_recorded_for_its_server(monkeypatch, after_password, attempt):
    attempts = {}
    monkeypatch.setattr(
        refusals,
        "track_attempt",
        lambda credential: nullcontext(attempts.setdefault(credential, refusals.Attempt())),
    )
    replay(Script(PROVIDER_FORM, after_password))
    assert attempts == {refusals.Credential(PROVIDER, PASSWORD, "anna"): attempt}


def test_a_form_that_was_not_sent_is_submitted_again_before_its_error_counts():
    script = Script(OWN_FORM, replace(INVALID, visited=(), has_sent=False), HOME)
    assert replay(script) == Arrived(FRONT)
    assert sum("the password" in action for action in script.actions) == 2


def test_an_error_after_a_request_of_a_script_is_final_at_once():
    script = Script(OWN_FORM, replace(INVALID, visited=()))
    assert replay(script) == Refused(APP, "Invalid password")
    assert script.now < 3


def test_a_saved_session_that_is_refused_signs_in_again():
    script = Script(see(controls=[SIGN_IN], status=400), OWN_FORM, HOME)
    assert replay(script, has_session=True) == Arrived(FRONT)
    assert script.clicks == ["Sign in"]


def test_a_saved_session_without_evidence_signs_in_again():
    start = see(controls=["Los"])
    script = Script(start, OWN_FORM, HOME, anonymous=start, buttons=["Los"])
    assert replay(script, has_session=True) == Arrived(FRONT)
    assert script.clicks == ["Los"]


@pytest.mark.parametrize(
    ("status", "is_public", "has_arrived"), [(200, False, True), (200, True, False), (400, False, False)]
)
def test_an_own_login_that_only_the_proxys_users_see_proves_the_proxys_session(
    status, is_public, has_arrived
):
    script = Script(
        PROVIDER_FORM, see(f"{FRONT}?a", controls=FORM, via=[RETURN], status=status), provider=PROVIDER
    )
    outcome = replay(script, is_public={FRONT: is_public}.__getitem__)
    assert (outcome == Arrived(FRONT) and outcome.title == "Title") is has_arrived


def test_a_required_form_is_not_replaced_by_a_provider():
    outcome = replay(Script(see(controls=[SIGN_IN]), PROVIDER_FORM, requires_form=True))
    assert outcome == Stuck(f"{AT}auth", "")
    assert outcome.because == f"the login goes through {PROVIDER} instead of the application's own form"


@pytest.mark.parametrize(
    ("url", "pages", "options", "openings"),
    [
        (DEEP_LINK, [see(controls=[SIGN_IN]), OWN_FORM, HOME, HOME], {}, 2),
        (DEEP_LINK, [see(controls=[SIGN_IN]), OWN_FORM, see(DEEP_LINK, controls=[SIGN_OUT])], {}, 1),
        (DEEP_LINK, [see(controls=[SIGN_IN]), OWN_FORM, see(texts=("Hi",))], {"success_text": "Hi"}, 1),
        (DEEP_LINK, [see(controls=[SIGN_IN]), OWN_FORM, INVALID], {}, 1),
        (DEEP_LINK, [OWN_FORM, HOME], {}, 1),
        (f"{FRONT}login/start", [see(controls=[SIGN_IN]), OWN_FORM, HOME], {}, 1),
        (FRONT, [see(controls=[SIGN_IN]), OWN_FORM, see(DEEP_LINK, controls=[SIGN_OUT])], {}, 1),
        (FRONT[:-1], [see(controls=[SIGN_IN]), OWN_FORM, HOME], {}, 1),
    ],
)
def test_the_requested_page_is_opened_again_if_a_login_button_has_lost_it(url, pages, options, openings):
    script = Script(*pages, url=url, **options)
    replay(script)
    assert script.actions.count(f"open {url}") == openings


def test_an_own_login_behind_a_proxy_gets_the_password_too():
    script = Script(PROVIDER_FORM, see(controls=FORM, via=[RETURN]), HOME)
    assert replay(script) == Arrived(FRONT)
    assert [url for action, url in script.inputs if "the password" in action] == [authorize(), FRONT]
