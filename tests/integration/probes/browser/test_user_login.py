"""The login of the step library on simulated providers: two-page forms, consent, and the layouts of TOTP fields."""

from collections.abc import Iterator
from urllib.parse import parse_qsl

import pyotp
import pytest

from clusterspec.probes.browser import elements, user_login
from clusterspec.probes.browser.outcomes import Refused
from clusterspec.probes.browser.screens import Window
from clusterspec.probes.browser.session import Browser
from tests.integration.probes.browser.test_any_login import (
    ARRIVED,
    AT,
    BACK,
    BASE_WAIT_SECONDS,
    ENDPOINT,
    ONE_PAGE,
    PROVIDERS,
    RIGHT,
    Answers,
    form,
    sent,
)
from tests.unit.probes import logins
from tests.unit.probes.logins import CALLBACK, FIELDS, FRONT, Web, page
from tests.unit.probes.sites import Asked, Said, Sites, sites

SEED = "JBSWY3DPEHPK3PXP" * 2
DIGIT = '<input name="otp" inputmode="numeric" maxlength="1" oninput="form.checkValidity() && form.submit()" required>'
VALIDATED_CODE = (
    """<input name="otp" oninput="setTimeout(() => this.autocomplete = 'off', 200)"><button>Go</button>"""
)


def check_code(request: Asked) -> Said:
    code = "".join(value for name, value in parse_qsl(request.body) if name == "otp")
    return BACK if pyotp.TOTP(SEED).verify(code, valid_window=2) else page("Wrong code")


LAYOUTS: dict[str, Answers] = {
    **{name: PROVIDERS[name] for name in ("Dex", "Zitadel", "authentik")},
    "self-submitting digits": {f"{AT}/check": page(form("/code", DIGIT * 6)), f"{AT}/code": check_code},
    "code with inline validation": {
        f"{AT}/check": page(form("/code", VALIDATED_CODE)),
        f"{AT}/code": check_code,
    },
    "code beside the password": {
        ENDPOINT: page(form("/check", f'{FIELDS}<input name="otp" required><button>Go</button>')),
        f"{AT}/check": check_code,
    },
}


@pytest.fixture(scope="module")
def servers(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Sites]:
    with sites(tmp_path_factory.mktemp("sites"), logins.HOSTS, Web()) as running:
        yield running


@pytest.fixture(scope="module")
def chromium(tmp_path_factory: pytest.TempPathFactory, servers: Sites) -> Iterator[Browser]:
    with Browser(tmp_path_factory.mktemp("browser"), servers.roots) as browser:
        yield browser


@pytest.mark.parametrize("responses", LAYOUTS.values(), ids=LAYOUTS)
def test_each_credential_is_sent_once(servers: Sites, chromium: Browser, responses: Answers) -> None:
    assert sign_in_with(servers, chromium, responses) == ARRIVED
    assert sent(servers, RIGHT) == [f"{AT}/check"]
    assert len(sent(servers, "otp=")) == (check_code in responses.values())


def sign_in_with(servers: Sites, chromium: Browser, responses: Answers) -> user_login.Outcome:
    servers.asked.clear()
    servers.answer = Web({**logins.healthy(), **ONE_PAGE, **responses})
    request = user_login.LoginRequest(FRONT, "anna", RIGHT, lambda url: url.startswith(f"{AT}/"), SEED)
    with chromium.visitor(servers) as visitor:
        return user_login.sign_in(Window(visitor), request, base_wait=BASE_WAIT_SECONDS)


def test_delayed_validation_finishes_before_the_form_is_submitted(servers: Sites, chromium: Browser) -> None:
    """Canaille validates a field after a pause in typing, replaces the field, and rewrites the session cookie."""
    validate = "fetch('/validate', {method: 'POST'}).then(() => this.replaceWith(this.cloneNode()))"
    password = f'<input name="pw" type="password" oninput="setTimeout(() => {validate}, 1500)">'
    login_page = page(form("/check", f'<input name="user">{password}<button>Go</button>'))
    assert sign_in_with(servers, chromium, {ENDPOINT: login_page, f"{AT}/validate": page("")}) == ARRIVED
    assert [url for url in sent(servers, AT) if url.endswith(("/validate", "/check"))] == [
        f"{AT}/validate",
        f"{AT}/check",
    ]


@pytest.mark.parametrize(
    ("text", "is_denial"),
    [
        ("Sign-In Prohibited", True),
        ("Something went wrong", False),
        ("Access denied: invalid CSRF token", False),
    ],
)
def test_a_callback_page_with_status_200_is_a_denial_only_if_its_text_says_so(
    servers: Sites, chromium: Browser, text: str, *, is_denial: bool
) -> None:
    outcome = sign_in_with(servers, chromium, {CALLBACK: page(text)})
    assert text in str(outcome)
    assert (isinstance(outcome, Refused) and outcome.access_denied) is is_denial


def test_element_search_matches_only_whole_names_and_can_return_several_elements(
    servers: Sites, chromium: Browser
) -> None:
    with chromium.visitor(servers) as visitor:
        visitor.page.set_content(
            "<button>Delete all</button> " + "<button>Edit</button> <a href=/>Home</a> " * 2
        )
        matches = [
            elements.find_elements(visitor.page, "button or link", name)
            for name in ("Delete", "Edit", "home")
        ]
    assert list(map(len, matches)) == [0, 2, 1]


def test_a_shared_worker_does_not_keep_the_page_loading(servers: Sites, chromium: Browser) -> None:
    script = f"{FRONT}eventsource.sharedworker.js"
    servers.answer = Web({FRONT: page("Notes"), script: Said("onconnect = () => {}")})
    with chromium.visitor(servers) as visitor:
        window = Window(visitor)
        visitor.page.goto(FRONT)
        with visitor.page.expect_request(script):
            visitor.page.evaluate("url => { window.events = new SharedWorker(url) }", script)
        assert not window.is_loading
