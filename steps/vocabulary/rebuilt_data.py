"""The types of the fixtures `gitea_data` and `identity_data`, which follow a user's work through a rebuild."""

from __future__ import annotations

from dataclasses import dataclass
from typing import Protocol

from clusterspec.probes.oidc.walk import Walker
from clusterspec.steps.vocabulary.people import Person


@dataclass(frozen=True, slots=True)
class Pushed:
    """A commit of a user. url: of its repository."""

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
        """Return the commit that the cluster before this one has backed up. Without one the scenario is not run."""
        ...

    def has_account(self, username: str) -> bool: ...

    def restore(self) -> None:
        """Stop Gitea, replace its files by that cluster's newest backup, and wait until it runs again."""
        ...

    def clone(self, visitor: Walker, url: str) -> str:
        """Clone a repository with a new token of the signed-in visitor; return the hash of the commit."""
        ...


class IdentityData(Protocol):
    """The identity provider's volume and its backup."""

    namespace: str

    def new_user(self) -> Person:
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

    def backed_up(self) -> tuple[Person, str]:
        """Return the user that the cluster before this one has backed up, and the subject that it had there."""
        ...

    def subject(self, username: str) -> str | None:
        """Return the claim `sub` of a user; None if there is no such user."""
        ...

    def restore(self) -> None:
        """Stop the provider, replace its files by that cluster's newest backup, and wait until it runs again."""
        ...
