"""Removes the application accounts that test users get by signing in.

The identity provider does not notify applications when a user is deleted, so each application's own API is used. An
unreachable application does not fail the scenario; the next run removes the remaining accounts.
"""

from collections.abc import Callable, Collection, Iterable, Mapping
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from clusterspec.core.jsonobjects import ANY_SHAPE, JsonShape, format_json_excerpt, require_shape
from clusterspec.probes.oidc.relying_party import NOT_FOUND, Access
from clusterspec.probes.oidc.walk import host_of
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.products.application import AdminClient, Application
from clusterspec.probes.vantage import Vantage
from clusterspec.target.inventory import LeftOut, ParsedInventory, RelyingParty
from clusterspec.target.inventory.applications import get_application
from clusterspec.target.resources import web
from clusterspec.target.secret import Secret

_TIMEOUT_SECONDS = 8.0
_OK = range(200, 300)
MALFORMED_RESPONSE_ERRORS = (KeyError, TypeError, ValueError)
"""Exceptions that an application's `remove` raises when a response has an unexpected structure."""
EMAIL_DOMAIN = "example.org"
"""The email domain of test users. RFC 2606 reserves it, so no mail is delivered."""
_NO_HEADERS: Mapping[str, str] = {}


@dataclass(frozen=True, slots=True)
class _Administration:
    """Implements `probes.products.application.AdminClient`. `read` loads the admin credential only when needed."""

    host: str
    read: Callable[[], Access]
    vantage: Vantage
    roots: Path | None

    @property
    def access(self) -> Access:
        return self.read()

    def call(
        self,
        method: str,
        path: str,
        body: object = None,
        headers: Mapping[str, str] = _NO_HEADERS,
        *,
        expected: Collection[int] = _OK,
        shape: JsonShape = ANY_SHAPE,
    ) -> tuple[int, Any]:
        url = f"https://{self.host}{path}"
        status, document = web.request_json(
            self.vantage, method, url, body, headers, roots=self.roots, timeout=_TIMEOUT_SECONDS
        )
        # An application's own 404 response is JSON; any other 404 comes from a proxy.
        if status not in expected or (status == NOT_FOUND and document is None):
            raise OSError(f"HTTP {status}: {format_json_excerpt(document)}")
        try:
            return status, require_shape(document, shape)
        except ValueError as error:
            raise CannotObserve(url, self.vantage.name, str(error)) from None

    def secret(self, name: str, value: str) -> Secret:
        return Secret(name, value)


class Accounts:
    """Manages user accounts in the inventory's SSO applications (OIDC relying parties)."""

    def __init__(
        self,
        inventory: ParsedInventory,
        vantage: Vantage,
        roots: Path | None,
        credential: Callable[[str], Path],
    ) -> None:
        """`credential` returns the path of the file that holds a named credential."""
        self._inventory, self._vantage, self._roots, self._credential = inventory, vantage, roots, credential

    def remove(self, usernames: Iterable[str]) -> list[str]:
        """Remove the accounts of users, by their names at the identity provider; return the failures."""
        names, failures = list(usernames), list[str]()
        for party, party_config in self._inventory.relying_parties.items():
            application = get_application(self._inventory, party)
            for name in names if application.has_accounts else ():
                username = f"{name}@{EMAIL_DOMAIN}" if party_config.username_claim == "email" else name
                try:
                    application.api.remove(self._build_admin_client(application, party_config), username)
                except (CannotObserve, LeftOut, OSError, *MALFORMED_RESPONSE_ERRORS) as error:
                    failures.append(f"the account of {name} at {party}: {error}")
                    break  # the remaining users would hit the same error or timeout
        return failures

    def administration(self, party: str) -> AdminClient:
        """Return the API of a relying party, with the credential of its administrator."""
        return self._build_admin_client(
            get_application(self._inventory, party), self._inventory.relying_parties[party]
        )

    def _build_admin_client(self, application: Application, party_config: RelyingParty) -> _Administration:
        name = application.removal_credential or application.credential
        administrator = party_config.administrator or application.administrator

        def read() -> Access:
            return Access(
                administrator, Secret(name, self._credential(name).read_text(encoding="utf-8").strip())
            )

        return _Administration(host_of(party_config.login_start), read, self._vantage, self._roots)
