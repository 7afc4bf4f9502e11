"""Sign in to any website through one identity provider, whose HTTPS pages alone receive the password."""

from collections.abc import Callable
from contextlib import ExitStack
from dataclasses import dataclass, field

from clusterspec.probes import refusals
from clusterspec.probes.browser.login_engine.driver import Driver
from clusterspec.probes.browser.login_engine.engine import Engine
from clusterspec.probes.browser.login_engine.request import (
    BASE_WAIT_SECONDS,
    IDENTITY_PROVIDER_LABEL,
    LoginRequest,
    Outcome,
)
from clusterspec.probes.browser.outcomes import Refused
from clusterspec.probes.browser.screens import Window
from clusterspec.probes.browser.session import Visitor, host_of


@dataclass(slots=True)
class Account:
    """A user account at an identity provider.

    Attributes:
        provider: The hostname of the provider's login form.
        in_doubt: Whether the password was submitted but not accepted. If so, it is not sent again, because another
            attempt could count towards a lockout.
        is_allowed: Returns whether a URL of the provider may receive the password; None allows all.

    """

    provider: str
    username: str
    password: str = field(repr=False)
    in_doubt: bool = False
    totp_seed: str = field(default="", repr=False)
    is_allowed: Callable[[str], bool] | None = field(default=None, repr=False)


def sign_in(
    visitor: Visitor,
    url: str,
    account: Account,
    is_public: Callable[[str], bool],
    base_wait: float = BASE_WAIT_SECONDS,
) -> Outcome:
    """Sign in at a website, waiting at most about `PAGE_TIMEOUT_SECONDS` for each page.

    `is_public` returns whether anonymous users can open a URL. Reaching a protected page counts as success, even if
    the website shows its own login form behind the authenticating proxy. `base_wait` is how many seconds to wait for
    an idle page to change.

    Raises:
        CannotObserve: The login could not be attempted; see `Vantage.dial` and `refusals.track_attempt`.

    """
    if account.in_doubt:
        return Refused(IDENTITY_PROVIDER_LABEL, refusals.NOT_SENT_AGAIN)
    return Login(Window(visitor), url, account, is_public, base_wait).run()


class Login:
    """One login of an account."""

    def __init__(
        self,
        window: Window,
        url: str,
        account: Account,
        is_public: Callable[[str], bool],
        idle_timeout: float,
    ) -> None:
        self._window, self._url, self._account = window, url, account
        self._is_public, self._idle_timeout = is_public, idle_timeout
        self.sent_password = self._is_accepted = False

    @property
    def is_accepted(self) -> bool:
        """Whether the provider redirected the browser without an error after the password was submitted."""
        return self._is_accepted

    def run(self) -> Outcome:
        """Open the website and follow its login to the end."""
        account = self._account
        request = LoginRequest(
            self._url,
            account.username,
            account.password,
            self._is_provider,
            account.totp_seed,
            provider=account.provider,
        )
        self._window.visited.clear()
        with ExitStack() as cleanup:
            engine = Engine(Driver(self._window, request, cleanup), cleanup, self._idle_timeout)
            outcome = engine.run(self._is_public)
        self.sent_password, self._is_accepted = engine.progress.sent_password, engine.progress.is_accepted
        account.in_doubt = self.sent_password and not self._is_accepted
        return outcome

    def _is_provider(self, url: str) -> bool:
        account = self._account
        is_provider = url.startswith("https://") and host_of(url) == account.provider
        return is_provider and (account.is_allowed is None or account.is_allowed(url))
