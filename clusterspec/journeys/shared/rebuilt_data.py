"""Types of the `gitea_data` and `identity_data` fixtures, which test that user data survives a rebuild.

Before the cluster is destroyed, a scenario creates data and backs it up. After the rebuild, another scenario
restores the backup and looks for that data.
"""

from dataclasses import dataclass
from typing import Protocol

from clusterspec.journeys.shared.people import SsoUser
from clusterspec.probes.oidc.walk import LoginSession


@dataclass(frozen=True, slots=True)
class Pushed:
    """A commit that a test user pushed: the user's name, the repository's URL and the commit hash."""

    username: str
    url: str
    commit: str

    def __str__(self) -> str:
        return f"{self.commit} in {self.url}"


class GiteaData(Protocol):
    """Gitea's volume and its backup."""

    namespace: str

    def back_up(self) -> str:
        """Run the platform's backup now; return the name of its Job."""
        ...

    def replace_backup(self) -> str:
        """Start a backup whose Job outlasts the scenario; return the name of the Job."""
        ...

    def note_backed_up(self, pushed: Pushed) -> None:
        """Tell the scenarios after the rebuild that this commit is in the newest backup."""
        ...

    def backed_up(self) -> Pushed:
        """Return the commit that was backed up before the rebuild. If there is none, the scenario is not run."""
        ...

    def has_account(self, username: str) -> bool: ...

    def restore(self) -> None:
        """Stop Gitea, restore the newest backup from before the rebuild, and wait until Gitea runs again."""
        ...

    def clone(self, visitor: LoginSession, url: str) -> str:
        """Clone the repository and return its commit hash.

        The clone uses a new access token, created through the signed-in HTTP client `visitor`.
        """
        ...


class IdentityData(Protocol):
    """The identity provider's volume and its backup."""

    namespace: str

    def new_user(self) -> SsoUser:
        """Create a user whose password the scenarios after the rebuild know too."""
        ...

    def back_up(self) -> str:
        """Run the platform's backup now; return the name of its Job."""
        ...

    def replace_backup(self) -> str:
        """Start a backup whose Job outlasts the scenario; return the name of the Job."""
        ...

    def note_backed_up(self, username: str) -> None:
        """Tell the scenarios after the rebuild that this user is in the newest backup."""
        ...

    def backed_up(self) -> tuple[SsoUser, str]:
        """Return the user who was backed up before the rebuild, and the user's OIDC `sub` claim at that time."""
        ...

    def subject(self, username: str) -> str | None:
        """Return a user's OIDC `sub` claim, or None if the user does not exist."""
        ...

    def restore(self) -> None:
        """Stop the provider, restore the newest backup from before the rebuild, and wait until it runs again."""
        ...
