"""Types of the fixtures for test users and their browser windows."""

from collections.abc import Callable
from typing import Protocol

from clusterspec.probes.browser.screens import Window
from clusterspec.probes.browser.session import Visitor
from clusterspec.probes.oidc.tokens import Revealed
from clusterspec.probes.vantage import Vantage


class SsoUser(Protocol):
    """A test user at the identity provider. `password.reveal()` returns the password as text."""

    @property
    def username(self) -> str: ...
    @property
    def email(self) -> str: ...
    @property
    def password(self) -> Revealed: ...


class SsoUsers(Protocol):
    """Creates users. They are removed after the scenario, with their accounts at the applications."""

    def make(self, *groups: str, enabled: bool = ..., outside: bool = ...) -> SsoUser:
        """Create a user who belongs to `groups`.

        Unless `outside` is true, the user also joins the group that is allowed to sign in to the applications.
        """
        ...

    def join(self, person: SsoUser, group: str) -> None: ...
    def leave(self, person: SsoUser, group: str) -> None: ...


class BrowserWindows(Protocol):
    """Windows of a real browser; all of them are closed after the scenario."""

    def open(self, vantage: Vantage) -> Visitor:
        """Open a window without cookies. Its connections originate from the machine `vantage`."""
        ...

    def learn(self) -> None:
        """Register the cookies and tokens of all windows as secrets, so that reports redact them."""
        ...


class UserWindows(Protocol):
    """Browser windows for the inventory's users. They record no trace, because a trace contains cookies."""

    def open(self, label: str, vantage: Vantage) -> Window:
        """Open a window without cookies. `label` names its screenshots."""
        ...

    def open_shared(
        self, label: str, vantage: Vantage, key: str, sign_in: Callable[[Window, bool], None]
    ) -> Window:
        """Open a window with the session that this run has saved under `key`, and save the session again.

        `sign_in` receives the window and whether it has a saved session. Other workers wait until it returns.
        """
        ...

    def register_secrets(self) -> None:
        """Register the cookies and tokens of all windows, so that reports redact them."""
        ...
