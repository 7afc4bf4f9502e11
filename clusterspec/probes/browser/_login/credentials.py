"""Supply a user's password and one-time codes to a login, only at allowed hosts and never after a rejection."""

from __future__ import annotations

from collections.abc import Generator, Mapping
from contextlib import ExitStack, contextmanager, suppress
from http import HTTPStatus
from typing import TYPE_CHECKING, Any

from clusterspec.probes import refusals
from clusterspec.probes.browser import totp
from clusterspec.probes.browser.errors import BrowserError
from clusterspec.probes.browser.request_guard import RequestGuard
from clusterspec.probes.browser.session import host_and_port_of

if TYPE_CHECKING:
    from playwright.sync_api import Page

    from clusterspec.probes.browser._login.request import LoginRequest


class AlreadyRefused(Exception):
    """The server has rejected this password earlier in the run."""


class Credentials:
    """The secrets of one login. Attempts are recorded and requests are guarded until `cleanup` closes.

    Both are skipped if `cleanup` is None, as for a temporary user, whose account has no value and is never locked.
    """

    def __init__(self, request: LoginRequest, cleanup: ExitStack | None) -> None:
        self._request, self._cleanup = request, cleanup
        if request.totp_seed:
            totp.parse_seed(request.totp_seed)  # a malformed seed must fail before the password is sent
        self._attempts: dict[refusals.Credential, refusals.Attempt] = {}
        self._guards: dict[tuple[Page, str], RequestGuard] = {}

    @property
    def blocked_urls(self) -> list[str]:
        """The URLs to which a secret was not allowed to go."""
        return [url for guard in self._guards.values() for url in guard.blocked]

    def release_password(self, page: Page) -> str:
        """Return the password, to be typed on a page. Raises AlreadyRefused if its server has rejected it."""
        self._track_attempt(page.url)
        return self._guard(page, self._request.password)

    def release_code(self, page: Page) -> str:
        """Return a one-time code that the page's server has not seen, once it is valid."""
        generator = totp.parse_seed(self._request.totp_seed)
        code, delay_seconds = totp.reserve_code(generator, self._identify(page.url))
        page.wait_for_timeout(delay_seconds * 1000)
        return self._guard(page, code)

    @contextmanager
    def answer_challenge(self, page: Page, url: str) -> Generator[None]:
        """Respond to one HTTP authentication prompt of a URL's host. Chromium remembers an accepted password."""
        self._track_attempt(url)
        request, devtools = self._request, page.context.new_cdp_session(page)
        replies = [
            {"response": "ProvideCredentials", "username": request.username, "password": request.password}
        ]
        session: Any = devtools

        def resume(event: Mapping[str, Any]) -> None:
            with suppress(BrowserError):
                session.send("Fetch.continueRequest", {"requestId": event["requestId"]})

        def reply(event: Mapping[str, Any]) -> None:
            challenge, origin = event["authChallenge"], event["authChallenge"]["origin"]
            is_expected = (
                challenge.get("source") != "Proxy"
                and challenge["scheme"].lower() in {"basic", "digest"}
                and host_and_port_of(origin) == host_and_port_of(url)
                and request.is_allowed(f"{origin}/")
            )
            response = replies.pop() if replies and is_expected else {"response": "CancelAuth"}
            with suppress(BrowserError):
                session.send(
                    "Fetch.continueWithAuth",
                    {"requestId": event["requestId"], "authChallengeResponse": response},
                )

        session.on("Fetch.requestPaused", resume)
        session.on("Fetch.authRequired", reply)
        session.send("Fetch.enable", {"handleAuthRequests": True, "patterns": [{"resourceType": "Document"}]})
        try:
            yield
        finally:
            with suppress(BrowserError):
                devtools.detach()

    def record_result(self, url: str, *, accepted: bool, is_outage: bool = False) -> None:
        """Record whether the server of a URL has accepted the password."""
        if attempt := self._attempts.get(self._identify(url)):
            attempt.accepted, attempt.is_outage = accepted, is_outage
            attempt.refusal = None if accepted else refusals.Refusal(HTTPStatus.UNAUTHORIZED)

    def _identify(self, url: str) -> refusals.Credential:
        return refusals.Credential(host_and_port_of(url), self._request.password, self._request.username)

    def _track_attempt(self, url: str) -> None:
        if self._cleanup is None:
            return
        if (credential := self._identify(url)) not in self._attempts:
            self._attempts[credential] = self._cleanup.enter_context(refusals.track_attempt(credential))
        if self._attempts[credential].earlier:
            raise AlreadyRefused

    def _guard(self, page: Page, secret: str) -> str:
        if self._cleanup is not None and (page, secret) not in self._guards:
            guard = self._guards[page, secret] = RequestGuard(page, secret, self._request.is_allowed)
            self._cleanup.callback(guard.close)
        return secret
