"""Backward compatibility: relinks a restored Gitea account to a recreated SSO user.

In earlier releases, the lab backed up Gitea but not the identity provider. After a restore, the user had to be
recreated, and the Gitea account had to be updated with the user's new OIDC subject.
"""

from __future__ import annotations

from typing import TYPE_CHECKING
from urllib.parse import quote

from clusterspec.probes.oidc.relying_party import OK, basic_auth_header

if TYPE_CHECKING:
    from clusterspec.fixtures.rebuilt_data import GiteaData
    from clusterspec.provisioning.identity.common import Person
    from clusterspec.steps.vocabulary.rebuilt_data import Pushed
    from clusterspec.steps.wiring import Wait


def create_again(self: GiteaData, username: str) -> Person:
    """Recreate a user at the identity provider, and store the new OIDC subject in the Gitea account.

    ``former.toml`` attaches this function to `GiteaData` as a method.
    """
    person, gitea = self.people.make(username=username), self.accounts.administration("gitea")
    linked = {"login_name": self.people.subject(person)}
    gitea.call(
        "PATCH",
        f"/api/v1/admin/users/{quote(username)}",
        linked,
        basic_auth_header(gitea.access),
        expected=(OK,),
    )
    return person


def link_restored_account(gitea_data: GiteaData, pushed: Pushed, eventually: Wait) -> Person:
    """Wait until the restored Gitea has the user's account, then link it to a new user of the identity provider."""
    eventually(
        lambda: gitea_data.has_account(pushed.username),
        bool,
        expected="the restored Gitea has the user's account",
        timeouts="service_answers",
    )
    return create_again(gitea_data, pushed.username)
