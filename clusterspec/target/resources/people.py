"""Creates test users at the identity provider, and removes them along with their application accounts."""

import secrets
from collections.abc import Callable
from pathlib import Path

from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.vantage import Vantage
from clusterspec.probes.waiting import Timeouts
from clusterspec.target.identity.administration import Administration, Person, make_admin_client
from clusterspec.target.identity.keycloak import Keycloak
from clusterspec.target.inventory import ParsedInventory
from clusterspec.target.resources.accounts import EMAIL_DOMAIN, Accounts
from clusterspec.target.resources.base import REMOVED, NamedResourceFactory
from clusterspec.target.resources.run import PREFIX, RunIdentity
from clusterspec.target.secret import Secret

CREDENTIAL = "identity-admin"
_TRIES = 3
"""Maximum attempts after a connection reset. Only setup requests are retried this way, never observations."""


class TemporaryUsers(NamedResourceFactory[Person]):
    """Creates users and changes their groups. Raises CannotObserve if the identity provider fails."""

    gone = "the users of this run are removed"

    def __init__(
        self,
        provider: Administration,
        vantage: Vantage,
        allowed: str | None,
        accounts: Accounts,
        run: RunIdentity,
        say: Callable[[str], None],
    ) -> None:
        """Create a user factory.

        `allowed` is the group whose members may sign in, if there is one. `say` logs retries, and application accounts
        that could not be removed.
        """
        super().__init__(run)
        self._provider, self._vantage, self._sign_in_group = provider, vantage, allowed
        self._accounts, self._log = accounts, say
        self._is_responding = True

    def make(
        self,
        *groups: str,
        enabled: bool = True,
        outside: bool = False,
        username: str = "",
        password_of: Callable[[str], str] = lambda _name: secrets.token_urlsafe(18),
    ) -> Person:
        """Create a test user in the given groups.

        With `outside`, the user is not added to the group that may sign in. `username` reuses a name that this run
        used at an earlier identity provider. `password_of` returns the password for a username.
        """
        all_groups = groups if outside or self._sign_in_group is None else (self._sign_in_group, *groups)

        def create() -> Person:
            # A new name each time, since an interrupted attempt may have created its user.
            name = username or self.run.new_name()
            person = self.adopt(name, password_of(name))
            self._provider.create_person(person, all_groups, enabled=enabled)
            return person

        return self._call_provider("a new user", create)

    def adopt(self, username: str, password: str) -> Person:
        """Track a test user for cleanup without creating it, such as a user that a restore brings back."""
        secret = Secret(f"the password of {username}", password)
        return Person(self._note(username), f"{username}@{EMAIL_DOMAIN}", "Ada", "Example", secret)

    def subject(self, person: Person) -> str:
        """Return a user's OIDC `sub` claim. This is supported only for Keycloak."""
        return self._read_subject(person.username)

    def subject_of(self, username: str) -> str | None:
        """Return the OIDC `sub` claim for a username, or None if the user does not exist."""
        usernames = self._call_provider(f"the user {username}", lambda: self._provider.people(username))
        return self._read_subject(username) if username in usernames else None

    def _read_subject(self, username: str) -> str:
        provider, description = self._provider, f"the subject of {username}"
        if not isinstance(provider, Keycloak):
            raise CannotObserve(description, self._vantage.name, "the identity provider is not Keycloak")
        return self._call_provider(description, lambda: provider.subject(username))

    def join(self, person: Person, group: str) -> None:
        """Add a user to a group."""
        self._call_provider(
            f"{person.username} in {group}", lambda: self._provider.join(person.username, group)
        )

    def leave(self, person: Person, group: str) -> None:
        """Remove a user from a group."""
        self._call_provider(
            f"{person.username} out of {group}", lambda: self._provider.leave(person.username, group)
        )

    def disable(self, person: Person) -> None:
        """Disable a user's account."""
        self._call_provider(
            f"{person.username} disabled", lambda: self._provider.enable(person.username, enabled=False)
        )

    def _begin(self, names: list[str]) -> None:
        """Remove the users' application accounts. Failures are logged and do not fail the scenario."""
        for failure in self._accounts.remove(names):
            self._log(f"cleanup is left for the next run: {failure}")

    def _timeouts(self) -> Timeouts:
        """Return the cleanup timeouts. Cleanup is not retried if the identity provider failed the last request."""
        return REMOVED if self._is_responding else Timeouts(within=0.0)

    def _found(self) -> tuple[str, ...]:
        """List the test users of all runs."""
        return self._call_with_retries("the users of this run", lambda: self._provider.people(PREFIX))

    def _take_away(self, name: str) -> None:
        """Delete a user from the identity provider."""
        self._call_with_retries(f"{name} removed", lambda: self._provider.remove_person(name))

    def _call_provider[T](self, description: str, request: Callable[[], T]) -> T:
        self._is_responding = False
        response = self._call_with_retries(description, request)
        self._is_responding = True
        return response

    def _call_with_retries[T](self, description: str, request: Callable[[], T], tries: int = _TRIES) -> T:
        try:
            return request()
        except OSError as error:
            if isinstance(error, ConnectionResetError) and tries > 1:
                self._log(f"{description}: {error}; the request is repeated")
                return self._call_with_retries(description, request, tries - 1)
            raise CannotObserve(description, self._vantage.name, str(error)) from None


def create_user_factory(
    inventory: ParsedInventory,
    vantage: Vantage,
    credential: Callable[[str], Path],
    run: RunIdentity,
    say: Callable[[str], None],
) -> TemporaryUsers:
    """Return a user factory for the inventory's identity provider, reached at its public hostname.

    `credential` returns the path of the file that holds a named credential, and `say` logs a message. Raises
    ValueError if the inventory has no [identity] section.
    """
    identity, roots = inventory.identity, inventory.public_roots
    if identity is None:
        raise ValueError("this inventory has no [identity] section")
    secret = Secret(CREDENTIAL, credential(CREDENTIAL).read_text(encoding="utf-8").strip())
    provider = make_admin_client(inventory, vantage, secret, roots)
    accounts = Accounts(inventory, vantage, roots, credential)
    return TemporaryUsers(provider, vantage, identity.allowed_group, accounts, run, say)
