"""The login of the step library on simulated providers: two-page forms, consent, and the layouts of TOTP fields."""

from __future__ import annotations

from collections.abc import Iterator
from urllib.parse import parse_qsl

import pyotp
import pytest

from clusterspec.probes.browser import elements, user_login
from clusterspec.probes.browser.screens import Window
from clusterspec.probes.browser.session import Browser
from tests.integration.probes.browser.test_any_login import (
    ARRIVED,
    AT,
    BACK,
    ENDPOINT,
    ONE_PAGE,
    PROVIDERS,
    RIGHT,
    Answers,
    form,
    sent,
)
from tests.unit.probes import logins
from tests.unit.probes.logins import FIELDS, FRONT, Web, page
from tests.unit.probes.sites import Asked, Said, Sites, sites

SEED = "JBSWY3DPEHPK3PXP" * 2
DIGIT = '<input name="otp" inputmode="numeric" maxlength="1" oninput="form.checkValidity() && form.submit()" required>'


def check_code(request: Asked) -> Said:
    code = "".join(value for name, value in parse_qsl(request.body) if name == "otp")
    return BACK if pyotp.TOTP(SEED).verify(code, valid_window=2) else page("Wrong code")


LAYOUTS: dict[str, Answers] = {
    **{name: PROVIDERS[name] for name in ("Dex", "Zitadel", "authentik")},
    "self-submitting digits": {f"{AT}/check": page(form("/code", DIGIT * 6)), f"{AT}/code": check_code},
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
    servers.asked.clear()
    servers.answer = Web({**logins.healthy(), **ONE_PAGE, **responses})
    request = user_login.LoginRequest(FRONT, "anna", RIGHT, lambda url: url.startswith(f"{AT}/"), SEED)
    with chromium.visitor(servers) as visitor:
        assert user_login.sign_in(Window(visitor), request) == ARRIVED
    assert sent(servers, RIGHT) == [f"{AT}/check"]
    assert len(sent(servers, "otp=")) == (check_code in responses.values())


def test_a_name_must_match_completely_and_may_be_ambiguous(servers: Sites, chromium: Browser) -> None:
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
