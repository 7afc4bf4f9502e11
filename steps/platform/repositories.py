"""Steps that check that a private Gitea repository works for its owner and is closed to everyone else."""

from collections.abc import Callable
from dataclasses import dataclass
from typing import Protocol

from pytest_bdd import given, scenarios, then

from clusterspec.core.findings.blame import blaming
from clusterspec.journeys.rules.shared import LOGIN_NOT_COMPLETED
from clusterspec.journeys.shared.people import SsoUsers
from clusterspec.journeys.shared.record import Recorder, no_findings, nothing_found
from clusterspec.journeys.shared.relying_parties import GetSsoApplication, SignIn, SsoApplication
from clusterspec.journeys.wiring import Wait
from clusterspec.probes.oidc.relying_party import SignedIn
from clusterspec.probes.oidc.tokens import Revealed
from clusterspec.probes.oidc.walk import LoginSession
from clusterspec.probes.products.gitea.repositories import HostedRepository
from clusterspec.probes.products.session import Session

scenarios("platform/repositories.feature")

GITEA = "Gitea"


class Repository(Protocol):
    """The test user's repository and an access token for it. `token.reveal()` returns the secret value."""

    @property
    def url(self) -> str: ...
    @property
    def token(self) -> Revealed: ...
    def push(self, megabytes: int) -> str:
        """Push a commit with this much test data, and return the commit hash."""
        ...


@dataclass(frozen=True, slots=True)
class PushedRepository:
    """A test repository after a push: an API client authenticated as its owner, and the commit's hash."""

    hosted: HostedRepository
    commit: str


def _sign_in_new_user(party: SsoApplication, people: SsoUsers, sign_in: SignIn) -> LoginSession:
    """Create a temporary user, complete an SSO login, and return the signed-in HTTP client."""
    attempt = sign_in(party, people.make())
    with blaming(LOGIN_NOT_COMPLETED, party.ref):
        assert isinstance(outcome := attempt.follow_redirect(), SignedIn), (
            f"the login to {party.name} failed: {outcome}"
        )
    return attempt.visitor


def _open_repository(party: SsoApplication, repository: Repository) -> HostedRepository:
    token = {"Authorization": f"token {repository.token.reveal()}"}
    return HostedRepository(Session("gitea", party.host, party.internet, party.roots, token), repository.url)


@given("a user has pushed a commit to a new private repository", target_fixture="pushed")
def user_has_pushed(
    relying_party: GetSsoApplication,
    people: SsoUsers,
    sign_in: SignIn,
    new_repository: Callable[[LoginSession, str], Repository],
    record: Recorder,
) -> PushedRepository:
    party = relying_party(GITEA)
    repository = new_repository(_sign_in_new_user(party, people, sign_in), party.host)
    return PushedRepository(
        _open_repository(party, repository), record("the pushed commit", repository.push(0))
    )


@then("Gitea shows the commit, and the address to which it was pushed")
def commit_is_shown(eventually: Wait, pushed: PushedRepository) -> None:
    eventually(
        lambda: tuple(pushed.hosted.check_push_visible(pushed.commit)),
        nothing_found,
        expected=f"the branch main is at {pushed.commit}",
        timeouts="service_answers",
    )


@then(
    'the user commits and reads a file with "#" in its name, on a branch with "/", and downloads an archive'
)
def user_edits(pushed: PushedRepository) -> None:
    no_findings(pushed.hosted.edit())


@then("neither an anonymous client nor another user can read the repository")
def repository_is_closed(
    pushed: PushedRepository, relying_party: GetSsoApplication, people: SsoUsers, sign_in: SignIn
) -> None:
    no_findings(pushed.hosted.check_access_control(_sign_in_new_user(relying_party(GITEA), people, sign_in)))
