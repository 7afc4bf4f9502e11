"""Steps that check that a user can push a commit to Gitea and clone it again."""

from collections.abc import Callable
from typing import Protocol

from pytest_bdd import given, parsers, scenarios, then, when

from clusterspec.core.findings.blame import blaming
from clusterspec.core.findings.ref import Ref
from clusterspec.journeys.rules.platform import CONTENT_DIFFERS
from clusterspec.journeys.rules.shared import LOGIN_NOT_COMPLETED
from clusterspec.journeys.shared.people import SsoUsers
from clusterspec.journeys.shared.record import Recorder
from clusterspec.journeys.shared.relying_parties import GetSsoApplication, SignIn
from clusterspec.probes.oidc.relying_party import SignedIn
from clusterspec.probes.oidc.walk import LoginSession, host_of

scenarios("platform/git_server.feature")


class Repository(Protocol):
    """The user's repository. `push` and `clone` return the hash of the commit, or fail with a finding."""

    @property
    def url(self) -> str: ...
    def push(self, megabytes: int) -> str: ...
    def clone(self) -> str: ...


@given(
    "a new user has signed in to Gitea, and created an access token and a private repository",
    target_fixture="own_repository",
)
def user_with_repository(
    relying_party: GetSsoApplication,
    people: SsoUsers,
    sign_in: SignIn,
    new_repository: Callable[[LoginSession, str], Repository],
) -> Repository:
    attempt = sign_in(relying_party("Gitea"), people.make())
    with blaming(LOGIN_NOT_COMPLETED, attempt.party.ref):
        assert isinstance(outcome := attempt.follow_redirect(), SignedIn), (
            f"the login to Gitea failed: {outcome}"
        )
    return new_repository(attempt.visitor, attempt.party.host)


@when(
    parsers.parse("the user pushes a commit of {megabytes:d} MB from the public internet"),
    target_fixture="commit",
)
def pushes(own_repository: Repository, record: Recorder, megabytes: int) -> str:
    return record("the pushed commit", own_repository.push(megabytes))


@then("a new clone has the same commit")
def clone_has_commit(own_repository: Repository, record: Recorder, commit: str) -> None:
    with blaming(CONTENT_DIFFERS, Ref("Host", "", host_of(own_repository.url))):
        cloned = record("the cloned commit", own_repository.clone())
        assert cloned == commit, f"the clone is at commit {cloned}; the pushed commit is {commit}"
