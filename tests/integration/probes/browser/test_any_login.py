"""Logins through pages of which the browser knows nothing.

The providers are stand-ins. Each has the structure of the named product's pages, as its source makes them.
"""

from collections.abc import Callable, Iterator, Mapping
from pathlib import Path
from urllib.parse import parse_qsl

import pytest

from clusterspec.probes import refusals
from clusterspec.probes.browser import any_login
from clusterspec.probes.browser.any_login import IDENTITY_PROVIDER_LABEL, Account, Outcome
from clusterspec.probes.browser.outcomes import Arrived, NeedsPerson, Refused, Stuck
from clusterspec.probes.browser.session import Browser
from clusterspec.probes.oidc.entrances import Stranger
from tests.unit.probes import logins
from tests.unit.probes.logins import (
    CALLBACK,
    FORM,
    FRONT,
    ISSUER,
    OTHER,
    PROVIDER,
    Handler,
    Web,
    page,
    redirect,
    request,
)
from tests.unit.probes.sites import Asked, Said, Sites, sites

Answers = Mapping[str, Said | Handler]
SignIn = Callable[..., Outcome]
RIGHT, WRONG = "right-password", "wrong-password"
AT, ENDPOINT, BACK = f"https://{PROVIDER}", f"{ISSUER}/protocol/auth", redirect(f"{CALLBACK}?code=c")
ARRIVED = Arrived(FRONT)
BASE_WAIT_SECONDS = 1.0


def checked(then: Said, otherwise: Said) -> Handler:
    return lambda asked: then if RIGHT in asked.body else otherwise


def form(action: str, inner: str) -> str:
    return f'<form method="post" action="{action}">{inner}</form>'


def posting(name: str, password: str, then: str, otherwise: str) -> str:
    """A script's request with the values of two fields."""
    sent = f'{{method: "POST", body: {name}.value + " " + {password}.value}}'
    return f'fetch("/check", {sent}).then(answer => answer.ok ? {then} : {otherwise})'


ONE_PAGE: Answers = {ENDPOINT: page(FORM), f"{AT}/check": checked(BACK, page(f"<p>Not you</p>{FORM}"))}
BY_SCRIPT: Answers = {f"{AT}/check": checked(Said("{}"), Said("{}", 401)), f"{AT}/back": BACK}
DEX: Answers = {
    ENDPOINT: page(
        f'<a href="https://{OTHER}/">Log in with GitHub</a><a href="/local">Log in with Email</a>'
    ),
    f"{AT}/local": page(FORM),
    f"{AT}/check": checked(
        page(
            form("/no", "<button>Cancel</button>")
            + form("/back", "<button><span>Grant Access</span></button>")
        ),
        page(f"<p>Not you</p>{FORM}"),
    ),
    f"{AT}/back": BACK,
}
HIDDEN = '<input type="password" name="pw" hidden><input name="totp" autocomplete="one-time-code" hidden>'
KANIDM: Answers = {
    ENDPOINT: page(form("/begin", f'<input name="n" autocomplete="username">{HIDDEN}<button>Begin</button>')),
    f"{AT}/begin": page(form("/key", "<button>Passkey</button>") + form("/pw", "<button>Password</button>")),
    f"{AT}/pw": page(form("/check", '<input type="password" name="pw"><button>Submit</button>')),
    f"{AT}/check": checked(
        page(form("/back", "<button>Proceed</button>")),
        page('<p>Login Failed</p><a href="/"><button type="button">Return to Login</button></a>'),
    ),
    f"{AT}/back": BACK,
}
NEXT = '<button id="next" disabled>Next</button><script>onkeyup = () => next.disabled = false</script>'
FACTORS = '<h1>2-Factor Setup</h1><input type="radio" required>'
ZITADEL: Answers = {
    ENDPOINT: page(
        form("/name", f'<input name="loginName" required>{NEXT}<button name="r">Register</button>')
    ),
    f"{AT}/name": page(
        form("/check", f'<input type="password" name="pw"><button type="button">Back</button>{NEXT}')
    ),
    f"{AT}/check": checked(
        page(form("/back", f"{FACTORS}<button formnovalidate>Skip</button><button>Next</button>")),
        page(f"<p>Not you</p>{FORM}"),
    ),
    f"{AT}/back": BACK,
}
AUTHELIA: Answers = {
    **BY_SCRIPT,
    ENDPOINT: page(f"""<div id="root"></div><script>
        const consent = () => root.innerHTML =
            `<button>Logout</button><button>Deny</button><button onclick="location = '/back'">Accept</button>`;
        const send = () => {posting("u", "p", "consent()", "(p.value = '', toast.innerText = 'Not you')")};
        setTimeout(() => root.innerHTML = `<input id="u" autocomplete="username"><input id="p" type="password">
            <button aria-label="Toggle password visibility">o</button><button>Sign in with a passkey</button>
            <button onclick="send()">Sign in</button><button>Reset password?</button><p id="toast"></p>`, 200);
        navigator.credentials.get({{publicKey: {{}}, mediation: "conditional"}});
    </script>"""),
}
AUTHENTIK: Answers = {
    **BY_SCRIPT,
    ENDPOINT: page(f"""<form style="position: absolute; top: -2000px">{logins.FIELDS}</form>
    <div id="flow"></div><script>
        const root = flow.attachShadow({{mode: "open"}});
        function stage(inner, then) {{
            root.innerHTML = "<div></div>";
            const shadow = root.firstChild.attachShadow({{mode: "open"}});
            shadow.innerHTML = `<form>${{inner}}<p></p><button>Continue</button></form>`;
            shadow.firstChild.onsubmit = event => {{
                event.preventDefault();
                then(shadow.querySelector("input"), shadow.querySelector("p"));
            }};
        }}
        const consent = () => stage("<h1>Permissions</h1>", () => location = "/back");
        stage('<input name="uidField">', u => stage('<input type="password">', (p, error) =>
            {posting("u", "p", "consent()", "error.innerText = 'Not you'")}));
    </script>"""),
}
GERMAN: Answers = {
    ENDPOINT: page(
        form("/check", '<input name="kennung"><input type="password" name="pw"><button>Los</button>')
    ),
    f"{AT}/check": checked(page(form("/back", "<button>Zustimmen</button>")), page(f"<p>Not you</p>{FORM}")),
    f"{AT}/back": BACK,
}
PROVIDERS = {
    "Dex": DEX,
    "Kanidm": KANIDM,
    "Zitadel": ZITADEL,
    "Authelia": AUTHELIA,
    "authentik": AUTHENTIK,
    "German": GERMAN,
}


@pytest.fixture(scope="module")
def served(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Sites]:
    with sites(tmp_path_factory.mktemp("sites"), logins.HOSTS, Web()) as found:
        yield found


@pytest.fixture(scope="module")
def chromium(tmp_path_factory: pytest.TempPathFactory, served: Sites) -> Iterator[Browser]:
    with Browser(tmp_path_factory.mktemp("browser"), served.roots) as browser:
        yield browser


@pytest.fixture
def sign_in(served: Sites, chromium: Browser) -> SignIn:
    served.asked.clear()

    def login(answers: Answers, password: str = RIGHT, account: Account | None = None) -> Outcome:
        served.answer = Web({**logins.healthy(), **ONE_PAGE, **answers})
        is_public = Stranger(served, served.roots, frozenset()).is_served
        with chromium.visitor(served) as visitor:
            account = account or Account(PROVIDER, "anna", password)
            return any_login.sign_in(visitor, FRONT, account, is_public, BASE_WAIT_SECONDS)

    return login


def sent(served: Sites, text: str) -> list[str]:
    return [asked.url for asked in served.asked if text in f"{asked.url} {asked.body}"]


@pytest.mark.parametrize("answers", PROVIDERS.values(), ids=PROVIDERS)
def test_login_succeeds_with_each_provider_layout(sign_in: SignIn, served: Sites, answers: Answers) -> None:
    assert sign_in(answers) == ARRIVED
    assert (sent(served, RIGHT), len(sent(served, "anna"))) == ([f"{AT}/check"], 1)


@pytest.mark.parametrize("name", ["Kanidm", "Authelia", "authentik"])
def test_a_wrong_password_is_sent_once(sign_in: SignIn, served: Sites, name: str) -> None:
    outcome = sign_in(PROVIDERS[name], WRONG)
    assert outcome == Refused(IDENTITY_PROVIDER_LABEL, "Login Failed" if name == "Kanidm" else "Not you")
    assert sent(served, WRONG) == [f"{AT}/check"]


def test_a_refused_password_is_not_sent_in_a_later_login(
    sign_in: SignIn, served: Sites, tmp_path: Path
) -> None:
    with refusals.use_ledger(refusals.Ledger(tmp_path / "run", tmp_path / "lasting", b"key")):
        outcomes = [sign_in({}, WRONG), sign_in({}, WRONG)]
    assert outcomes == [
        Refused(IDENTITY_PROVIDER_LABEL, "Not you"),
        Refused(IDENTITY_PROVIDER_LABEL, refusals.NOT_SENT_AGAIN),
    ]
    assert len(sent(served, WRONG)) == 1


@pytest.mark.parametrize("refusal", [page("Oops", 500), redirect(f"{CALLBACK}?error=access_denied")])
def test_a_possibly_refused_password_is_not_sent_again(sign_in: SignIn, served: Sites, refusal: Said) -> None:
    account, answers = Account(PROVIDER, "anna", WRONG), {f"{AT}/check": refusal, CALLBACK: page("No", 403)}
    sign_in(answers, account=account)
    assert sign_in(answers, account=account) == Refused(IDENTITY_PROVIDER_LABEL, refusals.NOT_SENT_AGAIN)
    assert len(sent(served, WRONG)) == 1


def test_a_login_loop_is_not_blamed_on_a_password_that_was_accepted(sign_in: SignIn, served: Sites) -> None:
    account = Account(PROVIDER, "anna", RIGHT)
    outcome = sign_in({CALLBACK: redirect("/")}, account=account)
    assert str(outcome).endswith(f"is accepted, and {logins.APP} sends the browser to the login again")
    assert (account.in_doubt, len(sent(served, RIGHT))) == (False, 2)


def until_signed_in(before: Said, after: str = "<h1>Notes</h1>") -> Handler:
    return lambda asked: page(after) if logins.has_session(asked) else before


BUTTON = page('<form action="/oauth2/start"><button>Sign in with X</button></form>', 403)
START: Answers = {f"{FRONT}oauth2/start": redirect(request())}
LINKS: Answers = {
    **START,
    FRONT: until_signed_in(page('<a href="/login">Anmelden</a>')),
    f"{FRONT}login": page(f'{FORM}<a href="/oauth2/start">Mit X</a>'),
}
WEBSITES: Mapping[str, Answers] = {
    "the button of a proxy": {**START, FRONT: until_signed_in(BUTTON)},
    "two links, past its own form": LINKS,
    "a login of its own behind the proxy": {FRONT: until_signed_in(redirect(request()), FORM)},
    "a script that learns of the session late": {
        **START,
        FRONT: until_signed_in(
            page('<a href="/oauth2/start">Sign in</a>'),
            '<a href="/oauth2/start">Sign in</a><script>setTimeout(() => document.body.innerText = "Hi", 700)</script>',
        ),
    },
    "a script that opens a window": {
        FRONT: until_signed_in(
            page(f"""<button onclick="window.open('{request()}')">Login with OAuth</button>""")
        ),
        CALLBACK: Said(
            "<!doctype html><script>opener.location.reload(); close()</script>",
            cookies=(f"{logins.SESSION}; Path=/",),
        ),
    },
}


@pytest.mark.parametrize("answers", WEBSITES.values(), ids=WEBSITES)
def test_login_succeeds_with_each_kind_of_link_to_the_provider(
    sign_in: SignIn, served: Sites, answers: Answers
) -> None:
    assert sign_in(answers) == ARRIVED
    assert sent(served, RIGHT) == [f"{AT}/check"]


PASSKEY = "<button onclick='navigator.credentials.get({publicKey: {}})'>Sign in</button>"
NEW_PASSWORD = form(
    "/x", 'New: <input type="password" name="new">Again: <input type="password" name="again">'
)
PEOPLE_ONLY: Mapping[str, tuple[Answers, str, bool]] = {
    "Pocket ID": ({ENDPOINT: page(PASSKEY)}, "a passkey", False),
    "a code": (
        {f"{AT}/check": page(form("/x", '<input name="otp"><button>Sign in</button>'))},
        "a second factor",
        True,
    ),
    "a factor to set up": (
        {f"{AT}/check": page(form("/x", f"{FACTORS}<button>Next</button>"))},
        "a second factor",
        True,
    ),
    "an expired password": ({f"{AT}/check": page(NEW_PASSWORD)}, "a new password", True),
    "a captcha": (
        {ENDPOINT: page(FORM.replace("<button", '<input placeholder="Letters" required><button'))},
        "more than a name and a password ('Letters')",
        False,
    ),
}


@pytest.mark.parametrize(("answers", "wants", "after"), PEOPLE_ONLY.values(), ids=PEOPLE_ONLY)
def test_login_that_requires_a_person_is_reported_as_such(
    sign_in: SignIn, served: Sites, answers: Answers, wants: str, *, after: bool
) -> None:
    assert sign_in(answers) == NeedsPerson(f"{AT}/check" if after else ENDPOINT, wants, after)
    assert (len(sent(served, RIGHT)), sent(served, f"{AT}/x")) == (after, [])


FAILING: Mapping[str, tuple[Answers, str]] = {
    "a wrong client secret": ({CALLBACK: page("Oops", 500)}, f"HTTP 500 at {CALLBACK}: Oops"),
    "an error with the status 200": ({CALLBACK: page("Oops")}, "stays on its callback page: Oops"),
    "a cookie for another domain": (
        {**START, FRONT: BUTTON, CALLBACK: redirect("/")},
        f"HTTP 403 at {FRONT}",
    ),
    "no session at a public page": ({**LINKS, CALLBACK: redirect("/")}, "asks for a login again"),
    "a way back to another host": (
        {CALLBACK: redirect(f"https://{OTHER}/"), f"https://{OTHER}/": page("Hello")},
        "does not lead back",
    ),
    "no login": ({FRONT: page("<h1>Notes</h1>")}, f"it offers no login at {PROVIDER}"),
}


@pytest.mark.parametrize(("answers", "words"), FAILING.values(), ids=FAILING)
def test_failed_login_is_reported_with_its_reason(sign_in: SignIn, answers: Answers, words: str) -> None:
    outcome = sign_in(answers)
    assert isinstance(outcome, Refused | Stuck)
    assert words in str(outcome)
    assert IDENTITY_PROVIDER_LABEL not in str(outcome)


def test_the_password_is_typed_only_at_the_named_provider(sign_in: SignIn, served: Sites) -> None:
    outcome = sign_in({}, account=Account(OTHER, "anna", RIGHT))
    assert str(outcome).endswith(
        f"the login continues at {AT}, but the password is only entered at https://{OTHER}"
    )
    assert sent(served, RIGHT) == sent(served, "anna") == []


def test_login_succeeds_with_a_provider_on_the_website_host(sign_in: SignIn) -> None:
    def check(asked: Asked) -> Said:
        return BACK if dict(parse_qsl(asked.body)) == {"user": "anna", "pw": RIGHT} else page("no", 400)

    answers = {
        FRONT: until_signed_in(page(f'{FORM}<a href="{request(f"{FRONT}dex/auth")}">Log in via Dex</a>')),
        f"{FRONT}dex/auth": page(FORM.replace("/check", "/dex/check")),
        f"{FRONT}dex/check": check,
    }
    assert sign_in(answers, account=Account(logins.APP, "anna", RIGHT)) == ARRIVED
