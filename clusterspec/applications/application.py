"""The interface that each application adapter implements."""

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
"""Optional fields of an account record. ROLE says whether the user is an administrator."""


class Administration(Protocol):
    """An application's API, called with the credential of its administrator."""

    @property
    def access(self) -> Access:
        """The administrator's credential."""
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
        """Send a request, and return the HTTP status and the JSON body.

        Raises OSError for an unexpected status, and CannotObserve if there is no response or it does not match
        `shape`.
        """
        ...

    def secret(self, name: str, value: str) -> Revealed:
        """Register a value as a secret, so that it is redacted from all output of the run."""
        ...


class Api(Protocol):
    """Login and account operations that need no browser. `host` is always the application's hostname.

    ERRORS: maps the application's lowercase error messages to values of `Refusal.why`.
    """

    ERRORS: Mapping[str, str]

    def begin(self, walker: Walker, party: Party) -> Start | Page | NetworkFailure:
        """Start a login; return the authorization request, or the page that came instead."""
        ...

    def finish(self, walker: Walker, url: str) -> SignedIn | Refusal | NetworkFailure:
        """Complete a login by following the identity provider's redirect to this callback URL."""
        ...

    def session(self, walker: Walker, host: str) -> str | NetworkFailure:
        """Return the user who is signed in with the walker's cookies, or "" if there is no session.

        Raises CannotObserve if the response is inconclusive.
        """
        ...

    def account(
        self, vantage: Vantage, host: str, username: str, access: Access | None, roots: Path | None
    ) -> Account | None:
        """Return an account by its username; None if there is none. Raises CannotObserve."""
        ...

    def remove(self, administration: Administration, username: str) -> None:
        """Remove an account, ignoring a missing one. Raises OSError or CannotObserve."""
        ...


@dataclass(frozen=True, slots=True)
class SignIn:
    """The application's typical SSO configuration, used to generate a draft inventory.

    start, back: the paths of ``login_start`` and ``redirect_uri``; {source} is the name of the login source.
    username_claim: the OIDC claim that usually holds the username.
    settings: for each ``[relying_parties]`` key, and for "source", where to find the value in the application's
    settings. The first regular expression matches the end of the setting's name. An optional second one extracts the
    value with its capture group.
    """

    start: str
    back: str
    username_claim: str = "preferred_username"
    settings: Mapping[str, tuple[str, ...]] = field(default_factory=dict[str, tuple[str, ...]])


@dataclass(frozen=True, slots=True)
class Application:
    """An application that users sign in to.

    name: the product name. In lowercase, it is the subpackage name and the key in ``[relying_parties]``.
    credential: the ``[credentials]`` entry used to read accounts; "" if accounts are publicly readable.
    removal_credential: the entry used to remove accounts, if it differs from `credential`.
    administrator: the default username for the credential; "" if the credential is a token.
    username: the application's username format, with {name} and {domain} placeholders.
    records: the fields that an account record has: `EMAIL`, `ROLE`, `SOURCE`.
    no_admin_group: the reason why the application does not support an admin group; "" if it does.
    checks_audience: the application rejects an ID token for another audience with a recognizable error.
    ends_session_by: the user action that invalidates the session's cookies or token.
    cookies: the names of the session cookies, whose values are redacted.
    open_to: yields a finding for each action that an anonymous user can perform. It creates nothing.
    settings: returns the settings stored inside the application, without secrets.
    ends: yields the expiry dates of the API tokens that the application has issued.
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
