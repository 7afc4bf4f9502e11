"""Types of the fixtures for test users and their browser windows."""

from __future__ import annotations

from typing import Protocol

from clusterspec.probes.browser.session import Visitor
from clusterspec.probes.oidc.tokens import Revealed
from clusterspec.probes.vantage import Vantage


class Person(Protocol):
    """A test user at the identity provider. `password.reveal()` returns the password as text."""

    @property
    def username(self) -> str: ...
    @property
    def email(self) -> str: ...
    @property
    def password(self) -> Revealed: ...


class People(Protocol):
    """Creates users. They are removed after the scenario, with their accounts at the applications."""

    def make(self, *groups: str, enabled: bool = ..., outside: bool = ...) -> Person:
        """Create a user who belongs to `groups`.

        Unless `outside` is true, the user also joins the group that is allowed to sign in to the applications.
        """
        ...

    def join(self, person: Person, group: str) -> None: ...
    def leave(self, person: Person, group: str) -> None: ...


class Windows(Protocol):
    """Windows of a real browser; all of them are closed after the scenario."""

    def open(self, vantage: Vantage) -> Visitor:
        """Open a window without cookies. Its connections originate from the machine `vantage`."""
        ...

    def learn(self) -> None:
        """Register the cookies and tokens of all windows as secrets, so that reports redact them."""
        ...
