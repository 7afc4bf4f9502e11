"""The interface that each application adapter implements.

An adapter lets the SSO scenarios sign in to one product, such as Gitea, and inspect its accounts. For other products,
`endpoints` implements the interface from the inventory's `[relying_parties]` table.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Any, Protocol
lazy from collections.abc import Callable, Collection, Iterable
lazy from pathlib import Path

lazy from clusterspec.core.findings.finding import Finding
lazy from clusterspec.core.jsonobjects import JsonShape
lazy from clusterspec.probes.capacity.levels import Expiry
lazy from clusterspec.probes.oidc.relying_party import Access, Account, Party, Refusal, SignedIn, Start
lazy from clusterspec.probes.oidc.tokens import Revealed
lazy from clusterspec.probes.oidc.walk import LoginSession, Page
lazy from clusterspec.probes.outcomes import NetworkFailure
lazy from clusterspec.probes.settings.recorded import Settings
lazy from clusterspec.probes.strangers.visitor import Visitor
lazy from clusterspec.probes.vantage import Vantage

if TYPE_CHECKING:  # A dataclass would resolve a lazy import at once.
    from clusterspec.probes.browser.site import Pages

EMAIL, ROLE, SOURCE = "email", "role", "source"
"""Optional fields of an account record. ROLE says whether the user is an administrator."""


class AdminClient(Protocol):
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
        shape: JsonShape = ...,
    ) -> tuple[int, Any]:
        """Send a request, and return the HTTP status and the JSON body.

        Raises OSError for an unexpected status, and CannotObserve if there is no response or it does not match
        `shape`.
        """
        ...

    def secret(self, name: str, value: str) -> Revealed:
        """Register a value as a secret, so that it is redacted from all output of the run."""
        ...


class LoginApi(Protocol):
    """Login and account operations that need no browser.

    In all methods, `host` is the application's hostname, `walker` is an HTTP client with a cookie jar, and `party`
    holds the application's OIDC client settings from the inventory.
    """

    @property
    def ERRORS(self) -> Mapping[str, str]:  # noqa: N802 - a constant in a module
        """Maps lowercase error messages to the reasons for a rejected login (`Refusal.why`); empty if unknown."""
        ...

    def begin(self, walker: LoginSession, party: Party) -> Start | Page | NetworkFailure:
        """Start a login; return the authorization request, or the page that came instead."""
        ...

    def finish(self, walker: LoginSession, url: str) -> SignedIn | Refusal | NetworkFailure:
        """Complete a login by following the identity provider's redirect to this callback URL."""
        ...

    def session(self, walker: LoginSession, host: str) -> str | NetworkFailure:
        """Return the user who is signed in with the walker's cookies, or "" if there is no session.

        Raises CannotObserve if the response is inconclusive.
        """
        ...

    def account(
        self, vantage: Vantage, host: str, username: str, access: Access | None, roots: Path | None
    ) -> Account | None:
        """Return an account by its username, or None if it does not exist. Raises CannotObserve.

        `access` is the administrator's credential, or None if none is available.
        """
        ...

    def remove(self, administration: AdminClient, username: str) -> None:
        """Remove an account, ignoring a missing one. Raises OSError or CannotObserve."""
        ...


@dataclass(frozen=True, slots=True)
class SsoDefaults:
    """The application's typical SSO configuration, used to generate a draft inventory.

    Attributes:
        start: The URL path that starts a login (`login_start`). `{source}` stands for the name under which the
            identity provider is configured in the application.
        back: The URL path of the OIDC callback (`redirect_uri`). It may also contain `{source}`.
        username_claim: The OIDC claim that usually holds the username.
        settings: For each `[relying_parties]` key, and for "source", the regular expressions that find the value in
            the application's settings. The first matches the end of the setting's name. An optional second one
            extracts the value with its capture group.

    """

    start: str
    back: str
    username_claim: str = "preferred_username"
    settings: Mapping[str, tuple[str, ...]] = field(default_factory=dict[str, tuple[str, ...]])


@dataclass(frozen=True, slots=True)
class Application:
    """An application that users sign in to. Each adapter defines one as `APPLICATION`.

    Attributes:
        name: The product name. In lowercase, it is the subpackage name and the key in `[relying_parties]`.
        has_accounts: Whether `api` can look up and remove accounts.
        credential: The `[credentials]` entry used to read accounts; "" if accounts are publicly readable.
        removal_credential: The entry used to remove accounts, if it differs from `credential`.
        administrator: The default username for the credential; "" if the credential is a token.
        username: The application's username format, with {name} and {domain} placeholders.
        records: The optional fields that the application stores for an account: `EMAIL`, `ROLE`, `SOURCE`.
        no_admin_group: The reason why the application does not support an admin group; "" if it does.
        checks_audience: Whether the application rejects an ID token for another audience with a recognizable error.
        ends_session_by: The user action that invalidates the session's cookies or token.
        cookies: The names of the session cookies, whose values are redacted.
        open_to: A function that yields a finding for each action that an anonymous user can perform. The function
            creates nothing in the application.
        settings: A function that returns the settings stored inside the application, without secrets.
        ends: A function that yields the expiry dates of the API tokens that the application has issued.

    """

    name: str
    api: LoginApi
    pages: Pages
    sign_in: SsoDefaults = SsoDefaults("", "")
    has_accounts: bool = True
    credential: str = ""
    removal_credential: str = ""
    administrator: str = ""
    username: str = "{name}"
    records: frozenset[str] = field(default=frozenset({EMAIL, ROLE, SOURCE}))
    no_admin_group: str = ""
    checks_audience: bool = False
    ends_session_by: str = "signing out"
    cookies: tuple[str, ...] = ()
    open_to: Callable[[Visitor], Iterable[Finding]] | None = None
    settings: Callable[[AdminClient], Settings] | None = None
    ends: Callable[[AdminClient], Iterable[Expiry]] | None = None
