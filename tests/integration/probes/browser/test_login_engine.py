"""The login engine on simulated applications and providers, each with one behaviour of a real product."""

from base64 import b64encode
from collections.abc import Callable, Iterator

import pytest

from clusterspec.probes.browser import user_login
from clusterspec.probes.browser.outcomes import Arrived, Refused
from clusterspec.probes.browser.page_tokens import PageTokens
from clusterspec.probes.browser.screens import Window
from clusterspec.probes.browser.session import Browser, host_of
from tests.integration.probes.browser.test_any_login import (
    AT,
    BACK,
    BASE_WAIT_SECONDS,
    BUTTON,
    ENDPOINT,
    ONE_PAGE,
    RIGHT,
    START,
    WRONG,
    Answers,
    checked,
    form,
    sent,
    until_signed_in,
)
from tests.integration.probes.browser.test_user_login import SEED, check_code
from tests.unit.probes import logins
from tests.unit.probes.logins import APP, CALLBACK, FORM, FRONT, OTHER, PROVIDER, Web, page, redirect
from tests.unit.probes.sites import Asked, Said, Sites, sites

SignIn = Callable[..., user_login.Outcome]
CHECK, BOTH = f"{FRONT}check", (APP, PROVIDER)
REQUEST = user_login.LoginRequest(FRONT, "anna", RIGHT, lambda url: host_of(url) == APP)
NAME = '<input name="uidField" autocomplete="username"><button>Log in</button>'
PASSWORD = page(form("/check", '<input type="password" name="pw"><button>Continue</button>'))
CODE = form("/code", '<label>Two-factor authentication code <input name="otp"></label><button>Go</button>')
OWN_CHECK: Answers = {CHECK: checked(redirect("/", f"{logins.SESSION}; Path=/"), page(f"<p>Nein</p>{FORM}"))}
OWN_FORM: Answers = {**OWN_CHECK, FRONT: until_signed_in(page(FORM))}
BASIC = f"Basic {b64encode(f'anna:{RIGHT}'.encode()).decode()}"
PROMPT = Said("Access denied", 401, headers=(("WWW-Authenticate", 'Basic realm="notes"'),))
HARBOR: Answers = {
    **START,
    **OWN_CHECK,
    FRONT: until_signed_in(
        page(f"""<a href="/oauth2/start"><button>LOGIN WITH Authentik</button></a>
        <button onclick="local.hidden = false">LOGIN VIA LOCAL DB</button><div id="local" hidden>{FORM}</div>""")
    ),
}
FOOTER = "<footer>" + "<a href=/about>About</a> " * 5 + "</footer>"
INVOICES = """<h1>Open invoices</h1><button onclick="fetch('/approve', {method: 'POST'})">Approve</button>"""
CONSENT: Answers = {
    f"{AT}/check": page(
        "This site has no access to your personal information." + form("/back", "<button>Proceed</button>")
    ),
    f"{AT}/back": BACK,
}


def prompt(asked: Asked) -> Said:
    return page("<h1>Notes</h1>") if asked.headers.get("Authorization") == BASIC else PROMPT


def single_page(on_success: str, extra: str = "") -> Answers:
    """An application that keeps its session in memory."""
    send = f"""fetch('/check', {{method: 'POST', body: pw.value}})
        .then(reply => reply.ok ? {on_success} : out.innerText = 'Nein')"""
    body = f'<input><input id="pw" type="password"><button onclick="{send}">Sign in</button><p id="out"></p>'
    return {FRONT: page(body + extra), CHECK: checked(Said("{}"), Said("{}", 401))}


def own_login_behind_proxy(asked: Asked) -> Said:
    if "own=1" in asked.headers.get("Cookie", ""):
        return page("<h1>Notes</h1>")
    return page(FORM) if logins.has_session(asked) else redirect(logins.request())


SUCCESSES: dict[str, tuple[Answers, dict[str, object], list[str]]] = {
    "a slow script that keeps the form on the page": (
        single_page("setTimeout(() => document.body.innerHTML = '<button>Log out</button>', 1500)"),
        {"hosts": [APP]},
        [CHECK],
    ),
    "a success text beside a login button": (
        single_page("document.body.innerHTML = '<h1>Launcher</h1><button>Log in</button>'"),
        {"hosts": [APP], "success_text": "Launcher"},
        [CHECK],
    ),
    "a name-only first page": (
        {
            **OWN_CHECK,
            FRONT: until_signed_in(redirect("/if/flow/default/?next=%2F")),
            f"{FRONT}if/flow/default/": page(form("/name", NAME)),
            f"{FRONT}name": PASSWORD,
        },
        {"hosts": [APP]},
        [CHECK],
    ),
    "a code before the password": (
        {
            ENDPOINT: page(form("/name", NAME)),
            f"{AT}/name": page(CODE),
            f"{AT}/code": lambda asked: PASSWORD if check_code(asked) == BACK else None,
        },
        {"totp_seed": SEED},
        [f"{AT}/check"],
    ),
    "a device picker": (
        {
            f"{AT}/check": page(
                '<button>Recovery keys</button><a href="/app">Traditional authenticator <small>Use a code.</small></a>'
            ),
            f"{AT}/app": page(CODE),
            f"{AT}/code": check_code,
        },
        {"totp_seed": SEED},
        [f"{AT}/check"],
    ),
    "a consent page with the words of a denial": (CONSENT, {}, [f"{AT}/check"]),
    "a hidden local form": (HARBOR, {"hosts": BOTH, "requires_form": True}, [CHECK]),
    "an own login behind forward auth": (
        {FRONT: own_login_behind_proxy, CHECK: redirect("/", "own=1; Path=/")},
        {"hosts": BOTH},
        [f"{AT}/check", CHECK],
    ),
    "a login beside a registration form": (
        {
            **OWN_CHECK,
            FRONT: until_signed_in(
                page(
                    FORM
                    + form("/x", '<input type="email" required><input type="password" name="new" required>')
                )
            ),
        },
        {"hosts": [APP]},
        [CHECK],
    ),
    "named fields and buttons": (
        {
            **OWN_CHECK,
            FRONT: until_signed_in(
                page(
                    """<div onclick="box.hidden = false">Anmeldung</div><form id="box" method="post" action="/check"
                    hidden><input name="account" value="family"><input name="wer"><input name="pw" placeholder="Wort">
                    <button formaction="/x">Hilfe</button><button>Los</button></form>"""
                )
            ),
        },
        {"hosts": [APP], "username_field": "wer", "password_field": "Wort", "buttons": ("Anmeldung", "Los")},
        [CHECK],
    ),
}
FAILURES: dict[str, tuple[Answers, dict[str, object], str]] = {
    "no evidence": (
        single_page("out.innerText = 'Launcher'"),
        {"hosts": [APP]},
        "stuck at https://app.example.org/ ('A page'): the login is neither accepted nor rejected",
    ),
    "a session that only a script remembers": (
        single_page("document.body.innerHTML = '<h1>Launcher</h1>'"),
        {"hosts": [APP]},
        "still asks for or offers a login; it reads 'Launcher'; if the login has succeeded, add `until she sees",
    ),
    "a failure page with many links": (
        {**OWN_FORM, CHECK: page(f"<h1>Login failed</h1><p>Wrong password for anna.</p>{FOOTER}")},
        {"hosts": [APP]},
        f"refused by {APP}: 'Login failed Wrong password for anna.'",
    ),
    "a failure page with a sign-out link": (
        {**OWN_FORM, CHECK: page(f'<h1>Konto gesperrt</h1><a href="/logout">Abmelden</a>{FOOTER}')},
        {"hosts": [APP]},
        "nothing shows that the user is signed in",
    ),
    "an API that fails behind a page with a sign-out button": (
        {
            **single_page("0"),
            FRONT: page(
                """<input><input id="pw" type="password">
                <button onclick="fetch('/check', {method: 'POST', body: pw.value})
                .then(() => document.body.innerHTML = 'Hello anna <button>Log out</button>')">Sign in</button>"""
            ),
            CHECK: Said("{}", 500),
        },
        {"hosts": [APP], "success_text": "Hello"},
        f"refused by {APP}: 'HTTP 500 for POST {CHECK}: Hello anna Log out'",
    ),
    "a database error with the words of a denial": (
        {**OWN_FORM, CHECK: page("<h1>Access denied for user 'notes'@'db'</h1><p>Database error 1045</p>")},
        {"hosts": [APP]},
        f"refused by {APP}",
    ),
    "the words of a denial without a session": (
        {**OWN_FORM, CHECK: page("<h1>Access denied</h1>", 403)},
        {"hosts": [APP]},
        f"refused by {APP}: 'Access denied'",
    ),
    "a rejected request": (
        single_page("0"),
        {"hosts": [APP], "password": WRONG},
        f"refused by {APP}: 'Nein'",
    ),
    "a named refusal": (
        {**OWN_FORM, CHECK: page("Leider nicht")},
        {"hosts": [APP], "refusal_text": "Leider nicht"},
        f"refused by {APP}: 'Leider nicht'",
    ),
    "a provider instead of the required form": (
        {},
        {"hosts": BOTH, "requires_form": True},
        f"goes through {PROVIDER} instead of the application's own form",
    ),
    "a redirected password": (
        {f"{AT}/check": Said(status=307, location=f"https://{OTHER}/")},
        {},
        f"a credential was withheld from https://{OTHER}/",
    ),
    "a prompt on another host": ({FRONT: PROMPT}, {}, f"requested by https://{APP}, which is not among"),
    "a wrong password at a prompt": (
        {FRONT: prompt},
        {"hosts": [APP], "password": WRONG},
        f"refused by {APP}",
    ),
    "a proxy's login page with the status 403": (
        {**START, FRONT: BUTTON, CALLBACK: redirect("/")},
        {},
        f"HTTP 403 at {FRONT}",
    ),
}


@pytest.fixture(scope="module")
def servers(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Sites]:
    with sites(tmp_path_factory.mktemp("sites"), logins.HOSTS, Web()) as running:
        yield running


@pytest.fixture(scope="module")
def chromium(tmp_path_factory: pytest.TempPathFactory, servers: Sites) -> Iterator[Browser]:
    with Browser(tmp_path_factory.mktemp("browser"), servers.roots) as browser:
        yield browser


@pytest.fixture
def window(servers: Sites, chromium: Browser) -> Iterator[Window]:
    servers.asked.clear()
    with chromium.visitor(servers) as visitor:
        yield Window(visitor)


@pytest.fixture
def sign_in(servers: Sites, window: Window) -> SignIn:
    def run(answers: Answers, hosts=(PROVIDER,), password=RIGHT, **fields) -> user_login.Outcome:
        servers.answer = Web({**logins.healthy(), **ONE_PAGE, **answers})
        request = user_login.LoginRequest(
            FRONT, "anna", password, lambda url: host_of(url) in hosts, **fields
        )
        return user_login.sign_in(window, request, base_wait=BASE_WAIT_SECONDS)

    return run


@pytest.mark.parametrize(("answers", "options", "receivers"), SUCCESSES.values(), ids=SUCCESSES)
def test_login_succeeds_and_sends_the_password_only_to_the_expected_urls(
    sign_in: SignIn, servers: Sites, answers, options, receivers
) -> None:
    assert sign_in(answers, **options) == Arrived(FRONT)
    assert sent(servers, RIGHT) == receivers


@pytest.mark.parametrize(("answers", "options", "text"), FAILURES.values(), ids=FAILURES)
def test_a_login_failure_names_its_evidence_and_is_not_an_access_denial(
    sign_in: SignIn, servers: Sites, answers, options, text
):
    outcome = sign_in(answers, **options)
    assert text in str(outcome)
    assert not (isinstance(outcome, Refused) and outcome.access_denied)
    authorized = [asked.url for asked in servers.asked if "Authorization" in asked.headers]
    assert len(authorized + sent(servers, WRONG)) == ("password" in options)


@pytest.mark.parametrize("redirect_uri", [CALLBACK, "/oauth2/callback", "../oauth2/callback", ""])
def test_an_application_that_is_its_own_provider_gets_no_click(
    sign_in: SignIn, servers: Sites, redirect_uri
) -> None:
    authorize = f"{FRONT}auth/authorize"
    answers = {
        FRONT: until_signed_in(redirect(logins.request(authorize, redirect_uri=redirect_uri)), INVOICES),
        authorize: page(FORM),
        CHECK: redirect(f"{CALLBACK}?code=c&state=s3cr3t"),
    }
    assert sign_in(answers, hosts=[APP]) == Arrived(FRONT)
    assert sent(servers, "approve") == []


def test_a_session_that_is_refused_the_start_page_is_a_denial(sign_in: SignIn) -> None:
    answers = {
        **OWN_CHECK,
        FRONT: lambda asked: page("Nein", 403) if logins.has_session(asked) else page(FORM),
    }
    assert sign_in(answers, hosts=[APP]) == Refused(APP, "Nein", access_denied=True)


def test_the_comparison_keeps_the_page_and_shares_its_session_storage(
    sign_in: SignIn, window: Window
) -> None:
    show = "<script>if (sessionStorage.token) document.body.innerHTML = '<h1>Launcher</h1>'</script>"
    answers = single_page(
        "(sessionStorage.token = 1, document.body.innerHTML = '<h1>Welcome back</h1>')", show
    )
    assert sign_in(answers, hosts=[APP]) == Arrived(FRONT)
    assert [tab.inner_text("body") for tab in window.visitor.context.pages] == ["Welcome back"]
    assert (window.visited, window.status, window.is_loading) == ([FRONT], 200, False)


@pytest.mark.parametrize(
    ("later", "problem"),
    [
        (OWN_FORM[FRONT], ""),
        (page(FORM), f"{FRONT} still asks for or offers a login"),
        (page("Nein", 403), f"{FRONT} returns HTTP 403: Nein"),
    ],
)
def test_an_ended_session_or_a_general_block_is_noticed(
    sign_in: SignIn, servers: Sites, window: Window, later, problem
) -> None:
    assert sign_in(OWN_FORM, hosts=[APP]) == Arrived(FRONT)
    servers.answer = Web({FRONT: later})
    assert user_login.explain_lost_session(window, REQUEST, BASE_WAIT_SECONDS) == problem


def test_a_permission_denied_heading_is_detected_after_a_long_navigation_menu(sign_in: SignIn) -> None:
    layout = f"<nav>{'<a href=/>Menu</a> ' * 100}</nav><div><h1>Permission Denied</h1><p>Sorry.</p></div>"
    outcome = sign_in({FRONT: until_signed_in(redirect(logins.request()), layout)})
    assert isinstance(outcome, Refused)
    assert outcome.access_denied


def test_an_answered_basic_auth_prompt_also_authenticates_later_requests(
    sign_in: SignIn, window: Window
) -> None:
    tokens = PageTokens(window.visitor.context, REQUEST, lambda *_: None)
    assert sign_in({FRONT: prompt}, hosts=[APP]) == Arrived(FRONT)
    assert tokens.get_headers(f"{FRONT}api") == {"authorization": BASIC}
    later_tokens = PageTokens(window.visitor.context, REQUEST, lambda *_: None)
    assert window.page.goto(FRONT).status == 200
    assert later_tokens.get_headers(FRONT) == {"authorization": BASIC}


def test_a_download_after_a_basic_auth_prompt_counts_as_a_login(sign_in: SignIn) -> None:
    file = Said("BEGIN:VCALENDAR", headers=(("Content-Disposition", "attachment"),))
    answers = {FRONT: lambda asked: file if asked.headers.get("Authorization") == BASIC else PROMPT}
    assert sign_in(answers, hosts=[APP]) == Arrived(FRONT)


def test_login_page_messages_are_ignored_after_a_successful_login(sign_in: SignIn, window: Window) -> None:
    login_page = page(f'<p role="alert">Please log in</p>{FORM}')
    start_page = until_signed_in(login_page, '<h1>Notes</h1><p role="alert">Disk is full</p>')
    assert sign_in({**OWN_CHECK, FRONT: start_page}, hosts=[APP]) == Arrived(FRONT)
    events = window.activity.collect_events()
    assert {event.text for event in events} == {"Please log in", "Disk is full"}
    assert {event.text for event in window.activity.select_relevant(events)} == {"Disk is full"}


def test_requests_are_listed_in_order_without_their_queries(servers: Sites, window: Window) -> None:
    servers.answer = Web({FRONT: redirect(f"{FRONT}notes"), f"{FRONT}notes": page("Notes")})
    window.page.goto(FRONT)
    window.page.evaluate("fetch('/gone?token=first-token-1', {method: 'POST'})")
    window.page.goto(f"{FRONT}notes")
    lines = [line.partition(" s ago: ")[2] for line in window.activity.format_requests().splitlines()]
    assert lines == [
        f"GET {FRONT}: HTTP 302",
        f"GET {FRONT}notes: HTTP 200",
        f"POST {FRONT}gone?…: HTTP 404",
        f"GET {FRONT}notes: HTTP 200",
    ]


def test_a_page_token_is_redacted_and_reused_only_for_its_origin(servers: Sites, window: Window) -> None:
    redacted: list[str] = []
    tokens = PageTokens(window.visitor.context, REQUEST, lambda _name, token: redacted.append(token))
    servers.answer = Web({FRONT: page("Notes"), f"{FRONT}api": redirect(f"https://{OTHER}/")})
    window.page.goto(FRONT)
    headers = {"authorization": "Bearer first-token-1", "x-auth": "second-token-2"}
    script = "headers => fetch('/api', {headers}).catch(() => {})"
    window.page.evaluate(script, {**headers, "x-csrf-token": "no-login-token"})
    window.page.wait_for_timeout(1)
    assert tokens.get_headers(f"{FRONT}other") == headers
    assert sorted(redacted) == ["first-token-1", "second-token-2"]
    assert not any(map(tokens.get_headers, (f"https://{OTHER}/", f"http://{APP}/", f"https://{APP}:8443/")))
