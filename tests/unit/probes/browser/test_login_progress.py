"""The stage of a login follows from the URLs that it has visited."""

import pytest

from clusterspec.probes.browser.login_engine.request import IDENTITY_PROVIDER_LABEL
from clusterspec.probes.browser.screens import Control
from tests.unit.probes.browser.pages import (
    APP,
    AT,
    CALLBACK,
    FOOTER,
    FRONT,
    NAME,
    OWN_FORM,
    PROVIDER_FORM,
    RETURN,
    SIGN_IN,
    authorize,
    begin,
    see,
    submit,
)

OWN = f"{FRONT}auth/authorize"


@pytest.mark.parametrize(
    ("redirect_uri", "later_url", "has_returned"),
    [
        (CALLBACK, CALLBACK, True),
        (f"{CALLBACK}/", f"{CALLBACK}?error=a", True),
        ("/callback", CALLBACK, True),
        ("../callback", CALLBACK, True),
        ("callback", CALLBACK, False),
        ("", RETURN, True),
        ("", f"{CALLBACK}?code=c&state=other", False),
        ("", f"{CALLBACK}?state=s", False),
        ("", OWN, False),
    ],
)
def test_a_login_has_returned_at_its_redirect_uri_or_with_its_state(redirect_uri, later_url, has_returned):
    request = authorize(OWN, redirect_uri)
    progress = begin(see(via=[request, later_url]))
    assert (progress.has_returned, progress.pending_authorization) == (
        has_returned,
        "" if has_returned else request,
    )


def test_only_later_pages_complete_an_authorization_request():
    first, second = authorize(), authorize(OWN, "/second")
    assert not begin(see(first, via=[FRONT, RETURN])).has_returned
    assert begin(see(via=[first, second, f"{FRONT}second"])).pending_authorization == ""
    assert not begin(see(via=[first, second, f"{FRONT}second"])).has_returned
    assert begin(see(second, via=[first, RETURN])).pending_authorization == second


def test_a_check_for_an_existing_session_is_no_authorization_request():
    assert begin(see(via=[f"{authorize()}&prompt=none"])).authorization_url == ""


@pytest.mark.parametrize(
    ("form", "url", "is_accepted"),
    [(PROVIDER_FORM, RETURN, True), (PROVIDER_FORM, f"{CALLBACK}?error=a", False), (OWN_FORM, AT, False)],
)
def test_only_a_providers_redirect_without_an_error_accepts_the_password(form, url, is_accepted):
    assert submit(form, see(url)).is_accepted is is_accepted


def test_the_status_of_the_login_page_says_nothing_about_the_password():
    assert submit(OWN_FORM, see(status=401), navigates=False).status == 0


@pytest.mark.parametrize(
    ("request_fields", "may_use_form"),
    [({}, True), ({"button": "Dex"}, False), ({"provider": "id"}, False), ({"hosts": []}, False)],
)
def test_the_own_form_is_used_only_on_an_allowed_host_and_without_a_named_provider(
    request_fields, may_use_form
):
    assert begin(OWN_FORM, **request_fields).may_use_form is may_use_form


@pytest.mark.parametrize(("has_session", "server"), [(False, IDENTITY_PROVIDER_LABEL), (True, APP)])
def test_a_page_on_a_shared_host_is_the_providers_until_there_may_be_a_session(has_session, server):
    progress = begin(see(via=[authorize(OWN)]), has_session=has_session)
    assert progress.name_server(progress.screen) == server


def test_an_adapter_defines_the_steps_of_its_provider():
    progress = begin(see(AT), url="", hosts=["id.example.org"])
    assert (progress.is_login_step(see(AT).screen), progress.is_login_step(see().screen)) == (True, False)


@pytest.mark.parametrize(
    ("progress", "is_signed_out"),
    [
        (begin(see(status=401), has_session=True), True),
        (submit(OWN_FORM, see(status=401)), False),
        (submit(OWN_FORM, see(controls=[SIGN_IN, *FOOTER])), True),
        (submit(OWN_FORM, see(controls=[Control(0, "button", "Login"), *FOOTER])), False),
        (submit(OWN_FORM, see(controls=[NAME], via=[authorize(OWN)]), hosts=[APP]), True),
    ],
)
def test_a_login_label_among_many_controls_needs_a_link_to_a_login(progress, is_signed_out):
    assert progress.looks_signed_out(progress.screen) is is_signed_out
