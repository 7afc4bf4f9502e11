"""Supply a user's password and one-time codes to a login, but never after a rejection."""

from contextlib import ExitStack
from http import HTTPStatus

from clusterspec.probes import refusals
from clusterspec.probes.browser import totp
from clusterspec.probes.browser.session import host_and_port_of
lazy from clusterspec.probes.browser.login_engine.driver import Driver


class AlreadyRefused(Exception):
    """The server has rejected this password earlier in the run."""


class Credentials:
    """The secrets of one login. Attempts are recorded until `cleanup` closes, except those of a temporary user."""

    def __init__(self, driver: Driver, cleanup: ExitStack) -> None:
        self._driver, self._request, self._cleanup = driver, driver.request, cleanup
        if self._request.totp_seed:
            totp.parse_seed(self._request.totp_seed)  # a malformed seed must fail before the password is sent
        self._attempts: dict[refusals.Credential, refusals.Attempt] = {}

    def release_password(self, url: str) -> str:
        """Return the password, to be typed on a page. Raises AlreadyRefused if its server has rejected it."""
        self.track_attempt(url)
        self._driver.guard_secret(self._request.password)
        return self._request.password

    def release_code(self, url: str) -> str:
        """Return a one-time code that the page's server has not seen, once it is valid."""
        generator = totp.parse_seed(self._request.totp_seed)
        code, delay_seconds = totp.reserve_code(generator, self._identify(url))
        self._driver.guard_secret(code, delay_seconds)
        return code

    def track_attempt(self, url: str) -> None:
        """Begin an attempt at the server of a URL. Raises AlreadyRefused if that server has rejected the password."""
        if self._driver.is_built_in:
            return
        if (credential := self._identify(url)) not in self._attempts:
            self._attempts[credential] = self._cleanup.enter_context(refusals.track_attempt(credential))
        if self._attempts[credential].earlier:
            raise AlreadyRefused

    def record_result(self, url: str, *, accepted: bool, is_outage: bool = False) -> None:
        """Record whether the server of a URL has accepted the password."""
        if attempt := self._attempts.get(self._identify(url)):
            attempt.accepted, attempt.is_outage = accepted, is_outage
            attempt.refusal = None if accepted else refusals.Refusal(HTTPStatus.UNAUTHORIZED)

    def _identify(self, url: str) -> refusals.Credential:
        return refusals.Credential(host_and_port_of(url), self._request.password, self._request.username)
