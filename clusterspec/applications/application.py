"""What the folder of an application says of it."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Any, Protocol

if TYPE_CHECKING:
    from collections.abc import Callable, Collection, Iterable
    from pathlib import Path

    from clusterspec.findings.finding import Finding
    from clusterspec.jsonobjects import Shape
    from clusterspec.probes.browser.site import Pages
    from clusterspec.probes.capacity.levels import Expiry
    from clusterspec.probes.oidc.relying_party import Access, Account, Party, Refusal, SignedIn, Start
    from clusterspec.probes.oidc.tokens import Revealed
    from clusterspec.probes.oidc.walk import Page, Walker
    from clusterspec.probes.outcomes import NetworkFailure
    from clusterspec.probes.settings.recorded import Settings
    from clusterspec.probes.strangers.visitor import Visitor
    from clusterspec.probes.vantage import Vantage

EMAIL, ROLE, SOURCE = "email", "role", "source"
"""What an account record may hold besides the username; ROLE: whether the user is an administrator."""


class Administration(Protocol):
    """An application's API, called with the credential of its administrator."""

    @property
    def access(self) -> Access:
        """The credential."""
        ...

    @property
    def host(self) -> str:
        """The application's host."""
        ...

    def call(
        self,
        method: str,
        path: str,
        body: object = None,
        headers: Mapping[str, str] = ...,
        *,
        expected: Collection[int] = ...,
        shape: Shape = ...,
    ) -> tuple[int, Any]:
        """Return status and JSON. Raises OSError: another status; CannotObserve: no answer, or another shape."""
        ...

    def secret(self, name: str, value: str) -> Revealed:
        """Return a new secret, which no record of the run shows."""
        ...


class Api(Protocol):
    """What an application answers without a browser. `host` is the application's own.

    ERRORS: texts of its errors, in lower case, by which `Refusal.why` is recognised.
    """

    ERRORS: Mapping[str, str]

    def begin(self, walker: Walker, party: Party) -> Start | Page | NetworkFailure:
        """Start a login; return the authorization request, or the page that came instead."""
        ...

    def finish(self, walker: Walker, url: str) -> SignedIn | Refusal | NetworkFailure:
        """Return from the identity provider to this URL."""
        ...

    def session(self, walker: Walker, host: str) -> str | NetworkFailure:
        """Return the username of the session that the walker's cookies belong to; "" if there is none.

        Raises CannotObserve if the answer shows neither.
        """
        ...

    def account(
        self, vantage: Vantage, host: str, username: str, access: Access | None, roots: Path | None
    ) -> Account | None:
        """Return an account by its username; None if there is none. Raises CannotObserve."""
        ...

    def remove(self, administration: Administration, username: str) -> None:
        """Remove an account; one that does not exist is no error. Raises OSError and CannotObserve."""
        ...


@dataclass(frozen=True, slots=True)
class SignIn:
    """How sign-in at the application is usually configured, for the draft of an inventory.

    start, back: the paths of ``login_start`` and ``redirect_uri``; {source} is the name of the login source.
    username_claim: the usual one.
    settings: where the application's settings have a value of ``[relying_parties]``, or "source": a regular expression
    for the end of the setting's name, and perhaps one for the value, whose group is taken.
    """

    start: str
    back: str
    username_claim: str = "preferred_username"
    settings: Mapping[str, tuple[str, ...]] = field(default_factory=dict[str, tuple[str, ...]])


@dataclass(frozen=True, slots=True)
class Application:
    """An application that users sign in to.

    name: the product; in lower case it is the folder and the key in ``[relying_parties]``.
    credential: of ``[credentials]``, by which accounts are read; "" where anyone may read them.
    removal_credential: by which accounts are removed, where it is another one.
    administrator: the usual account behind the credential; "" where the credential is a token.
    username: how the application writes a username; {name} and {domain} are replaced.
    records: what its account record holds: `EMAIL`, `ROLE`, `SOURCE`.
    no_admin_group: why no group of the identity provider makes administrators; "" where one does.
    checks_audience: it rejects an ID token for another audience, with an error that says so.
    ends_session_by: how a user ends the session so that its cookies or token become invalid.
    cookies: names of its session cookies, whose values are redacted.
    open_to: yields what a visitor without an account may do; it creates nothing.
    settings: returns those that live in the application, without secrets.
    ends: yields the ends of the tokens that it has issued to programs.
    """

    name: str
    api: Api
    pages: Pages
    sign_in: SignIn
    credential: str = ""
    removal_credential: str = ""
    administrator: str = ""
    username: str = "{name}"
    records: frozenset[str] = field(default=frozenset({EMAIL, ROLE, SOURCE}))
    no_admin_group: str = ""
    checks_audience: bool = False
    ends_session_by: str = "signing out"
    cookies: tuple[str, ...] = ()
    open_to: Callable[[Visitor], Iterable[Finding]] = lambda _visitor: ()
    settings: Callable[[Administration], Settings] | None = None
    ends: Callable[[Administration], Iterable[Expiry]] | None = None
