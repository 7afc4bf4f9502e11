"""Logins in a browser: where the password is entered, and when a session has ended."""

from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field
from pathlib import Path

import pytest
from playwright.sync_api import Page

from clusterspec.probes.browser import login
from clusterspec.probes.browser.login import SignedOut
from clusterspec.probes.browser.outcomes import Greeted, Landed, SignedIn, Stuck
from clusterspec.probes.browser.session import Browser, Visitor
from clusterspec.probes.browser.site import Held, Site
from clusterspec.probes.outcomes import Untrusted
from tests.unit.probes.browser.places import World, site
from tests.unit.probes.servers import Authority

SITE = Site("https://git.example/login")
STUCK = Stuck("https://git.example/", "Bad gateway")


@dataclass
class Application:
    """An application with given answers. known, good: after the sign-out; before it both are true."""

    leads_to: str = "https://auth.example/realms/platform"
    front: Stuck | None = None
    administrator: bool | Stuck = False
    known: bool | Stuck = False
    good: bool | Stuck = False
    out: bool = False

    def begin(self, page: Page, site: Site) -> Page | Stuck:
        del site
        page.goto(self.leads_to)
        return self.front or page

    def landed(self, page: Page, site: Site) -> Greeted:
        page.goto(f"{site.url}/")
        return Greeted("ada")

    def is_administrator(self, page: Page, site: Site) -> bool | Stuck:
        del page, site
        return self.administrator

    def sign_out(self, page: Page, site: Site) -> None:
        del page, site
        self.out = True

    def held(self, page: Page, site: Site) -> Held:
        del page, site
        return Held(token="of the session")

    def signed_in(self, page: Page, site: Site) -> bool | Stuck:
        del page, site
        return self.known if self.out else True

    def accepts(self, page: Page, site: Site, held: Held) -> bool | Stuck:
        del page, site
        assert held.token == "of the session"
        return self.good


@dataclass
class Provider:
    """A provider that accepts every password. asked: the pages on which it was entered."""

    asked: list[str] = field(default_factory=list)

    def sign_in(self, page: Page, username: str, password: str) -> SignedIn:
        del username, password
        self.asked.append(page.url)
        return SignedIn(asked=True)

    def asks(self, page: Page) -> bool:
        return "auth.example" in page.url

    def sign_out(self, page: Page, issuer: str, client_id: str, back: str) -> None:
        del page
        assert (issuer, client_id, back) == ("https://auth.example", "git", "https://git.example/")


@contextmanager
def world(browser: Browser, authority: Authority) -> Iterator[Visitor]:
    context = authority.server("git.example", "auth.example")
    with (
        site(lambda *_: (200, {}, "<title>here</title>"), context) as secure,
        browser.visitor(World({"git.example": secure, "auth.example": secure})) as visitor,
    ):
        yield visitor


def test_password_is_sent_to_a_provider_with_a_trusted_certificate(
    browser: Browser, authority: Authority
) -> None:
    provider = Provider()
    with world(browser, authority) as visitor:
        landed = login.sign_in(visitor, Application(), provider, SITE, "ada", "right")
    assert landed == Landed("ada", "", administrator=False, asked=True)
    assert provider.asked == ["https://auth.example/realms/platform"]


def test_password_is_not_sent_to_a_provider_with_an_untrusted_certificate(
    browser: Browser, authority: Authority, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    # As if Chromium had been made with that authority in it, while the inventory names another one.
    monkeypatch.setattr(browser, "roots", Authority.made(tmp_path, "another").file)
    provider = Provider()
    with world(browser, authority) as visitor:
        outcome = login.sign_in(visitor, Application(), provider, SITE, "ada", "right")
    assert isinstance(outcome, Untrusted)
    assert provider.asked == []


def test_password_is_not_sent_to_a_provider_without_tls(browser: Browser) -> None:
    provider = Provider()
    with (
        site(lambda *_: (200, {}, "")) as open_to_all,
        browser.visitor(World({"auth.example": open_to_all})) as visitor,
    ):
        application = Application(leads_to="http://auth.example/realms/platform?state=1")
        outcome = login.sign_in(visitor, application, provider, SITE, "ada", "right")
    assert outcome == Untrusted("http://auth.example/realms/platform has none")
    assert provider.asked == []


@pytest.mark.parametrize("application", [Application(front=STUCK), Application(administrator=STUCK)])
def test_login_is_stuck_if_the_application_adapter_is_stuck(
    browser: Browser, authority: Authority, application: Application
) -> None:
    provider = Provider()
    with world(browser, authority) as visitor:
        assert login.sign_in(visitor, application, provider, SITE, "ada", "right") == STUCK
    assert provider.asked == ([] if application.front else [application.leads_to])


@pytest.mark.parametrize(
    ("application", "left"),
    [
        (Application(), SignedOut(known=False, good=False, asked=True)),
        (Application(good=True), SignedOut(known=False, good=True, asked=True)),
        (Application(known=True, good=True), SignedOut(known=True, good=True, asked=False)),
        (Application(leads_to="https://git.example/"), SignedOut(known=False, good=False, asked=False)),
        (Application(known=STUCK), STUCK),
        (Application(good=STUCK), STUCK),
        (Application(front=STUCK), STUCK),
        (Application(out=True), Stuck("about:blank", "")),
    ],
)
def test_sign_out_reports_whether_the_old_session_is_still_accepted(
    browser: Browser, authority: Authority, application: Application, left: SignedOut | Stuck
) -> None:
    with world(browser, authority) as visitor:
        assert login.sign_out(visitor, application, Provider(), SITE, "https://auth.example", "git") == left
