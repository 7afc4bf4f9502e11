"""The evidence that each verdict of a login requires, the message that it gives, and how long it waits."""

from dataclasses import astuple, replace

import pytest

from clusterspec.probes.browser.login_engine import verdicts
from clusterspec.probes.browser.login_engine.progress import Comparison
from clusterspec.probes.browser.login_engine.request import IDENTITY_PROVIDER_LABEL as IDP
from clusterspec.probes.browser.login_engine.waits import BRIEF, LONG, NORMAL, NOW, UNTIL_TIMEOUT
from clusterspec.probes.browser.outcomes import Arrived, NeedsPerson, Refused, Stuck
from clusterspec.probes.browser.screens import Control
from tests.unit.probes.browser.pages import (
    APP,
    AT,
    CALLBACK,
    CODE,
    FOOTER,
    FORM,
    FRONT,
    GO,
    NAME,
    OWN_FORM,
    PROVIDER,
    PROVIDER_FORM,
    RETURN,
    SECRET,
    SIGN_IN,
    SIGN_OUT,
    authorize,
    begin,
    see,
    submit,
)

ARRIVED, OTHER, CHECK = Arrived(FRONT, "Title"), "https://other.example.net/", f"{AT}check"
ADVICE = 'if the login has succeeded, add `until she sees "TEXT"`'
NO_EVIDENCE = "nothing shows that the user is signed in: the page has no new sign-out control"
NEITHER = "the login is neither accepted nor rejected: the page shows no error and no known way forward"
NAME_BUTTON = 'name a button with `the login uses the button "LABEL"`'
NAME_FIELD = 'name its fields with `the login uses the password field "LABEL"`'
REJECTED = f"HTTP 401 for POST {FRONT}api"
DENIAL_HEADING = {"heading": "Access denied"}
NEW_PASSWORD = replace(SECRET, label="New", hints="new-password")
CAPTCHA = Control(0, "text", "Letters", required=True)


def own(*page, navigates=True, request=None, form=OWN_FORM, **fields):
    return submit(form, see(*page, **fields), navigates=navigates, **request or {})


def sso(*page, **fields):
    return own(*page, form=PROVIDER_FORM, **fields)


def first(*page, request=None, **fields):
    return begin(see(*page, **fields), **request or {})


def change(progress, **attributes):
    vars(progress).update(attributes)
    return progress


def compared(progress, *result, **fields):
    return change(progress, comparisons=[(progress.screen, Comparison(*result, **fields))])


def stuck(reason, url=FRONT):
    return Stuck(url, "Title", reason)


def unproven(text="Notes", detail=""):
    return stuck(f"{NO_EVIDENCE}{detail}; it reads {text!r}; {ADVICE}")


def denied(server, text):
    return Refused(server, text, access_denied=True)


def named(text, *page, **fields):
    return own(*page, request={"success_text": text}, texts=(text,), **fields)


SUCCESS = {
    "a visible sign-out control": (own(controls=[SIGN_OUT]), ARRIVED, NOW),
    "a hidden sign-out control": (own(hidden_sign_out=True), ARRIVED, NOW),
    "a sign-out control that became visible": (
        own(controls=[SIGN_OUT], hidden_sign_out=True, form=see(controls=FORM, hidden_sign_out=True)),
        ARRIVED,
        NOW,
    ),
    "a sign-out control while a code is redeemed": (
        own(f"{FRONT}?code=c", controls=[SIGN_OUT]),
        ARRIVED,
        BRIEF,
    ),
    "a sign-out control at the callback": (
        sso(RETURN, controls=[SIGN_OUT, *FOOTER]),
        Arrived(CALLBACK, "Title"),
        NORMAL,
    ),
    "a sign-out control while a denial is expected": (
        own(controls=[SIGN_OUT], request={"denial_text": "No"}),
        ARRIVED,
        NORMAL,
    ),
    "an answered prompt": (change(own(), uses_prompt=True), ARRIVED, BRIEF),
    "a comparison": (compared(own()), ARRIVED, NOW),
    "the success text": (named("Notes"), ARRIVED, NOW),
    "the success text beside a logged failure": (named("Notes", FRONT, "Notes|Login failed"), ARRIVED, NOW),
    "the success text of a saved session": (
        begin(see(texts=("Notes",)), has_session=True, success_text="Notes"),
        ARRIVED,
        NOW,
    ),
    "the success text beside a script's form": (
        named("Notes", FRONT, "Notes", FORM, navigates=False),
        ARRIVED,
        NOW,
    ),
    "the success text on a host without a login": (
        named("Notes", OTHER, form=PROVIDER_FORM, via=[RETURN]),
        Arrived(OTHER, "Title"),
        NOW,
    ),
    "the success text during a pending authorization": (
        named("Notes", authorize(f"{FRONT}auth"), "Notes", ["Approve"]),
        Arrived(f"{FRONT}auth", "Title"),
        NOW,
    ),
}
NO_SUCCESS = {
    "a missing form": (own(), unproven(), BRIEF, True),
    "a missing form at the callback": (
        sso(RETURN, controls=FOOTER),
        replace(unproven(), url=CALLBACK),
        NORMAL,
        True,
    ),
    "a failure page with many links": (
        own(FRONT, "Wrong password", FOOTER),
        unproven("Wrong password"),
        BRIEF,
        True,
    ),
    "the same after a comparison": (
        compared(own(FRONT, "Wrong password", FOOTER), "x"),
        Refused(APP, "Wrong password"),
        BRIEF,
    ),
    "a failed comparison": (compared(own(), "it asks"), unproven(detail=", and it asks"), LONG),
    "a bare failure page": (own(FRONT, "Login failed"), Refused(APP, "Login failed"), BRIEF),
    "a static hidden sign-out control": (
        own(hidden_sign_out=True, form=see(controls=FORM, text="", hidden_sign_out=True)),
        unproven(),
        BRIEF,
        True,
    ),
    "a static visible sign-out control": (
        own(controls=[SIGN_OUT], form=see(text="", controls=[*FORM, SIGN_OUT])),
        unproven(),
        BRIEF,
        True,
    ),
    "a sign-out control in the response to the form": (
        own(controls=[SIGN_OUT], is_submission=True),
        unproven(),
        BRIEF,
        True,
    ),
    "a sign-out control beside an error": (
        own(controls=[SIGN_OUT], content={"errors": ("Nein",)}),
        unproven(),
        BRIEF,
        True,
    ),
    "a sign-out control beside a failure": (
        own(FRONT, "Login failed", [SIGN_OUT, *FOOTER]),
        unproven("Login failed"),
        BRIEF,
        True,
    ),
    "a rejected request": (
        own(controls=[SIGN_OUT], credential_rejection=REJECTED),
        Refused(APP, f"{REJECTED}: Notes"),
        BRIEF,
    ),
    "a rejected request and the success text": (
        named("Notes", credential_rejection=REJECTED),
        Refused(APP, f"{REJECTED}: Notes"),
        BRIEF,
    ),
    "status 400": (own(controls=[SIGN_OUT], status=400), Refused(APP, f"HTTP 400 at {FRONT}: Notes"), BRIEF),
    "status 404": (own(status=404), Refused(APP, f"HTTP 404 at {FRONT}: Notes"), NORMAL),
    "status 500 and the success text": (
        named("Notes", status=500),
        Refused(APP, f"HTTP 500 at {FRONT}: Notes"),
        BRIEF,
    ),
    "a missing success text": (
        own(controls=[SIGN_OUT], request={"success_text": "Hi"}),
        stuck("the page does not show 'Hi': Notes"),
        UNTIL_TIMEOUT,
    ),
    "a success text of the login page": (
        named("Notes", form=see(controls=FORM, texts=("Notes",))),
        unproven(detail=", 'Notes' also appears without a session"),
        BRIEF,
        True,
    ),
    "the success text beside the form again": (
        named("anna", FRONT, "Nein, anna", FORM, has_sent=True),
        Refused(APP, "Nein, anna"),
        NORMAL,
    ),
    "the success text in a script's error": (
        named("anna", FRONT, "Invalid: anna", FORM, navigates=False),
        Refused(APP, "Invalid: anna"),
        BRIEF,
    ),
    "the success text in a failure": (
        named("anna", FRONT, "Wrong password for anna"),
        Refused(APP, "Wrong password for anna"),
        BRIEF,
    ),
    "the success text beside a code field": (
        named("anna", FRONT, "anna|Two-factor", [CODE]),
        NeedsPerson(FRONT, "a second factor", after_password=True),
        NORMAL,
    ),
    "the success text on a consent page": (
        named("anna", authorize(), "anna", form=PROVIDER_FORM),
        stuck(f"{NEITHER} (anna); {NAME_BUTTON}", f"{AT}auth"),
        LONG,
    ),
    "a login button": (
        sso(controls=[SIGN_IN], via=[RETURN]),
        stuck(f"the application asks for a login again, and shows no error: Notes; {ADVICE}"),
        LONG,
    ),
    "a login form after SSO": (
        sso(controls=FORM, via=[RETURN]),
        stuck("the application asks for a login again, and shows no error: Notes"),
        LONG,
    ),
    "a login button and an error": (
        sso(FRONT, "Disabled", [SIGN_IN], via=[RETURN]),
        Refused(APP, "Disabled"),
        NORMAL,
    ),
    "a login form and an error": (
        sso(FRONT, "Disabled", FORM, via=[RETURN]),
        Refused(APP, "Disabled"),
        BRIEF,
    ),
    "a bare callback": (
        sso(RETURN, "Oops"),
        stuck("the website stays on its callback page: Oops", CALLBACK),
        LONG,
    ),
    "an empty page": (own(text=""), stuck("the page does not finish loading: it is empty"), UNTIL_TIMEOUT),
    "a waiting page": (
        own(text="Loading"),
        stuck("the page does not finish loading: Loading"),
        UNTIL_TIMEOUT,
    ),
    "a network failure": (own(via=[OTHER, AT], failure="refused"), Stuck(FRONT, "", "refused"), NOW),
    "another host": (sso(OTHER), stuck(f"the login does not lead back to {APP}; {ADVICE}", OTHER), LONG),
    "a loop": (
        sso(authorize(), controls=FORM, via=[RETURN]),
        stuck(f"the password is accepted, and {APP} sends the browser to the login again", f"{AT}auth"),
        NORMAL,
    ),
}
DENIAL = {
    "access_denied in the query": (
        sso(via=[f"{CALLBACK}?error=access_denied"]),
        denied(IDP, "access_denied"),
        BRIEF,
    ),
    "access_denied in the fragment": (
        sso(f"{CALLBACK}#error=access_denied", visited=(CALLBACK,)),
        denied(IDP, "access_denied"),
        BRIEF,
    ),
    "status 403 after the provider": (sso(via=[RETURN], status=403), denied(APP, "Notes"), BRIEF),
    "status 403 with a login link at the callback": (
        sso(RETURN, controls=[SIGN_IN], status=403),
        denied(APP, "Notes"),
        BRIEF,
    ),
    "status 403 with a button": (
        sso(controls=["Continue"], via=[RETURN], status=403),
        denied(APP, "Notes"),
        BRIEF,
    ),
    "status 403 with a login button": (
        sso(controls=[SIGN_IN], via=[RETURN], status=403),
        Refused(APP, f"HTTP 403 at {FRONT}: Notes"),
        BRIEF,
    ),
    "a statement at the callback": (sso(RETURN, "Access denied"), denied(APP, "Access denied"), BRIEF),
    "a statement with status 400": (
        sso(FRONT, "Access denied", via=[RETURN], status=400),
        denied(APP, "Access denied"),
        BRIEF,
    ),
    "a heading": (
        sso(FRONT, "Access denied", via=[RETURN], content=DENIAL_HEADING),
        denied(APP, "Access denied"),
        BRIEF,
    ),
    "a phrase on a working page": (sso(FRONT, "No access", [SIGN_OUT], via=[RETURN]), ARRIVED, NOW),
    "a resumed authorization": (sso(authorize(), "Access denied"), denied(IDP, "Access denied"), BRIEF),
    "a response to the provider's form": (
        sso(authorize(), "Access denied", is_submission=True),
        Refused(IDP, "Access denied"),
        BRIEF,
        True,
    ),
    "a rejected request": (
        sso(RETURN, "Access denied", credential_rejection=REJECTED),
        Refused(APP, "Access denied"),
        BRIEF,
        True,
    ),
    "a response to the own form": (own(status=403), Refused(APP, "Notes"), BRIEF, True),
    "a recognized session": (compared(own(status=403), "x", is_denied=True), denied(APP, "Notes"), BRIEF),
    "no session": (
        compared(own(FRONT, "Access denied", status=403), "x"),
        Refused(APP, "Access denied"),
        BRIEF,
    ),
    "a prompt": (
        change(own(status=403), uses_prompt=True),
        Refused(APP, f"HTTP 403 at {FRONT}: Notes"),
        BRIEF,
    ),
    "a database error": (
        sso(RETURN, "Access denied for user 'a'@'db'"),
        Refused(APP, "Access denied for user 'a'@'db'"),
        BRIEF,
    ),
    "a rate limit": (
        sso(FRONT, "Too many requests", via=[RETURN], status=403),
        Refused(APP, f"HTTP 403 at {FRONT}: Too many requests"),
        BRIEF,
    ),
    "status 500": (
        sso(RETURN, "Access denied", status=500),
        Refused(APP, f"HTTP 500 at {CALLBACK}: Access denied"),
        BRIEF,
    ),
    "a CSRF rejection": (
        sso(RETURN, "CSRF token|invalid", status=403),
        Refused(APP, f"HTTP 403 at {CALLBACK}: CSRF token invalid"),
        BRIEF,
    ),
    "a consent page": (
        sso(authorize(), "No access", ["Proceed"]),
        stuck(f"{NEITHER} (No access); {NAME_BUTTON}", f"{AT}auth"),
        LONG,
    ),
    "the named text": (own(request={"denial_text": "Notes"}, texts=("Notes",)), denied(APP, "Notes"), NOW),
    "a named text like an error": (
        own(FRONT, "Too many guests", request={"denial_text": "Too many"}, texts=("Too many",)),
        denied(APP, "Too many"),
        NOW,
    ),
    "the named text in an outage": (
        own(request={"denial_text": "Notes"}, texts=("Notes",), status=503),
        Refused(APP, "Notes"),
        NOW,
    ),
    "a named text of the form": (
        own(request={"denial_text": "Welcome"}, texts=("Welcome",)),
        unproven(),
        NORMAL,
        True,
    ),
    "another text than the named one": (
        sso(via=[RETURN], status=403, request={"denial_text": "No"}),
        stuck(f"refused by {APP}: 'Notes', but without the text 'No'"),
        NORMAL,
    ),
    "a repeated prompt": (
        own(FRONT, "Access denied", status=401, challenge_url=FRONT),
        Refused(APP, "HTTP 401: the password was rejected at the HTTP authentication prompt"),
        NOW,
    ),
}
LOGIN_PAGE = {
    "an error": (
        sso(CHECK, "Welcome|Invalid password|Invalid password|Forgot, or locked?", FORM),
        Refused(IDP, "Invalid password"),
        BRIEF,
    ),
    "a styled error": (
        own(FRONT, "Nein|Hallo", FORM, content={"errors": ("x Nein",)}),
        Refused(APP, "Nein"),
        BRIEF,
    ),
    "error words in a label or an article": (
        sso(CHECK, f"Report error|error {'x' * 295}", [*FORM, "Report error"], rejection=REJECTED),
        Refused(IDP, f"Report error error {'x' * 281}"),
        NORMAL,
    ),
    "an error of the longest length": (
        sso(CHECK, f"error{'.' * 295}", FORM),
        Refused(IDP, f"error{'.' * 295}"),
        BRIEF,
    ),
    "the same form": (
        sso(CHECK, "Welcome", FORM, has_sent=True),
        Refused(IDP, "the server shows the same form again"),
        NORMAL,
    ),
    "a rejected request": (
        own(FRONT, "Welcome", FORM, navigates=False, credential_rejection=REJECTED),
        Refused(APP, REJECTED),
        NORMAL,
    ),
    "no reaction": (
        own(FRONT, "Welcome", FORM, navigates=False, has_sent=True),
        stuck(f"{NEITHER} (it has not changed); {NAME_BUTTON}"),
        LONG,
    ),
    "the named refusal": (
        own(request={"refusal_text": "Notes"}, texts=("Notes",)),
        Refused(APP, "Notes"),
        NOW,
    ),
    "the named refusal after the username": (
        change(first(request={"refusal_text": "Notes"}, texts=("Notes",)), username_host=APP),
        Refused(APP, "Notes"),
        NOW,
    ),
    "status 500": (sso(CHECK, status=500), stuck("HTTP 500: Notes", CHECK), BRIEF),
    "a wrong code": (
        change(sso(CHECK, "Invalid", [CODE]), sent_code=True),
        Refused(IDP, "the one-time code was rejected: Invalid"),
        BRIEF,
    ),
    "an error after the code": (
        change(sso(CHECK, "Invalid", FORM), sent_code=True),
        Refused(IDP, "Invalid"),
        BRIEF,
    ),
    "a code field": (
        sso(CHECK, "Login failed", [CODE]),
        NeedsPerson(CHECK, "a second factor", after_password=True),
        NORMAL,
    ),
    "a named code field": (
        sso(CHECK, controls=[NAME], request={"code_field": "user"}),
        NeedsPerson(CHECK, "a second factor", after_password=True),
        NORMAL,
    ),
    "a new code field beside the password": (
        sso(CHECK, controls=[*FORM[:2], CODE]),
        NeedsPerson(CHECK, "a second factor", after_password=True),
        NORMAL,
    ),
    "a new password": (
        sso(CHECK, controls=[NEW_PASSWORD, SECRET]),
        NeedsPerson(CHECK, "a new password", after_password=True),
        NORMAL,
    ),
    "a further field": (
        sso(CHECK, controls=[replace(NAME, label="Town", hints="")] * 2),
        NeedsPerson(CHECK, "more than a name and a password ('Town', 'Town')", after_password=True),
        NORMAL,
    ),
    "a failure that mentions passkeys": (
        sso(CHECK, "Login failed|Use a passkey"),
        Refused(IDP, "Login failed"),
        BRIEF,
    ),
    "a CAPTCHA": (
        first(authorize(), controls=[*FORM[:2], CAPTCHA]),
        NeedsPerson(f"{AT}auth", "more than a name and a password ('Letters')"),
        NORMAL,
    ),
    "no form": (
        first(authorize()),
        stuck("the page has no password form (HTTP 200): Notes", f"{AT}auth"),
        LONG,
    ),
    "no named field": (
        first(AT, status=400, request={"username_field": "a", "password_field": "b"}),
        stuck("the page has no field 'a' or 'b' (HTTP 400): Notes", AT),
        BRIEF,
    ),
    "no password after the username": (
        change(first(AT, request={"username_field": "a", "password_field": "b"}), username_host=PROVIDER),
        stuck("no field 'b' follows the username: Notes", AT),
        LONG,
    ),
    "no password after the own form's username": (
        change(first(), username_host=APP, uses_form=True),
        stuck("no password form follows the username: Notes"),
        LONG,
    ),
}
NO_LOGIN = (
    "the page offers no login (HTTP {}): it has no password form, and no login button among {}; "
    "start at the login page, or " + NAME_BUTTON
)
ALL_TEXTS = dict.fromkeys(("success_text", "refusal_text", "denial_text"), "Notes")
START = {
    "no controls": (first(), stuck(NO_LOGIN.format(200, "its controls")), LONG),
    "the named texts": (
        first(request=ALL_TEXTS, texts=("Notes",)),
        stuck(NO_LOGIN.format(200, "its controls")),
        LONG,
    ),
    "other buttons": (
        first(controls=["A", "", "B", "A"], status=400),
        stuck(NO_LOGIN.format(400, "'A', 'B'")),
        NORMAL,
    ),
    "status 403": (first(status=403), stuck(NO_LOGIN.format(403, "its controls")), NORMAL),
    "no named button": (first(request={"button": "Dex"}), stuck("the page has no login button 'Dex'"), LONG),
    "no provider": (
        first(request={"provider": PROVIDER}),
        stuck(f"it offers no login at {PROVIDER} (HTTP 200)"),
        LONG,
    ),
    "another provider": (
        first(OTHER, request={"provider": PROVIDER, "button": "Dex"}),
        stuck(f"the login continues at {OTHER[:-1]}, but the password is only entered at {AT[:-1]}", OTHER),
        LONG,
    ),
    "a form on a host without the password": (
        first(controls=FORM, request={"hosts": [PROVIDER]}),
        stuck(f"the login continues at {FRONT[:-1]}, which is not among the user's hosts"),
        NORMAL,
    ),
    "a page on a host without the password": (
        first(request={"hosts": [PROVIDER]}),
        stuck(NO_LOGIN.format(200, "its controls")),
        LONG,
    ),
    "a prompt on another host": (
        first(OTHER, challenge_url=f"{OTHER}?a"),
        Stuck(
            OTHER,
            "",
            f"HTTP authentication is requested by {OTHER[:-1]}, which is not among the user's hosts",
        ),
        NOW,
    ),
    "a CAPTCHA": (
        first(controls=[*FORM[:2], CAPTCHA, GO]),
        stuck(f"the form asks for more than a name and a password ('Letters'); {NAME_FIELD}"),
        NORMAL,
    ),
    "no named field": (
        first(controls=FORM, request={"password_field": "b"}),
        stuck(f"the page has no field 'b'; {NAME_FIELD}"),
        NORMAL,
    ),
}
CASES = {
    f"{group}: {name}": case
    for group, cases in {
        "success": SUCCESS,
        "no success": NO_SUCCESS,
        "denial": DENIAL,
        "login page": LOGIN_PAGE,
        "start": START,
    }.items()
    for name, case in cases.items()
}


@pytest.mark.parametrize("case", CASES.values(), ids=CASES)
def test_a_page_gets_the_verdict_that_its_evidence_supports(case):
    def expand(verdict):  # outcomes leave their titles and reasons out of comparisons
        return type(verdict.outcome), astuple(verdict.outcome), *verdict[1:]

    progress, *expected = case
    assert expand(verdicts.assess(progress, progress.screen)) == expand(verdicts.Verdict(*expected))


@pytest.mark.parametrize(
    ("fields", "is_outage"),
    [
        ({"status": 500}, True),
        ({"failure": "refused"}, True),
        ({"rejection": "HTTP 502 for POST"}, True),
        ({"rejection": "HTTP 503 for POST"}, True),
        ({"credential_rejection": "HTTP 504 for POST"}, True),
        ({"credential_rejection": "no response for POST"}, True),
        ({"credential_rejection": "HTTP 401 for POST", "rejection": "HTTP 503 for POST"}, False),
        ({"rejection": "HTTP 500 for POST"}, False),
        ({"status": 401}, False),
    ],
)
def test_only_an_unavailable_server_counts_as_an_outage(fields, is_outage):
    assert own(**fields).has_outage is is_outage
