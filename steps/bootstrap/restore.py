"""A user's work comes back after a rebuild."""

from __future__ import annotations

from pytest_bdd import given, scenarios, then, when

from clusterspec.findings.blame import blaming
from clusterspec.findings.ref import Ref
from clusterspec.probes.oidc.relying_party import SignedIn
from clusterspec.probes.oidc.walk import Walker, host_of
from clusterspec.steps.bootstrap.rules import DATA_NOT_REBUILT
from clusterspec.steps.vocabulary.people import Person
from clusterspec.steps.vocabulary.rebuilt_data import GiteaData, Pushed
from clusterspec.steps.vocabulary.record import Recorder
from clusterspec.steps.vocabulary.relying_parties import GetParty, SignIn
from clusterspec.steps.vocabulary.rules import LOGIN_NOT_COMPLETED
from clusterspec.steps.wiring import Wait

scenarios("bootstrap/restore.feature")


@given(
    "a user's commit was backed up, and the platform was destroyed and bootstrapped since",
    target_fixture="pushed",
)
def commit_was_backed_up(gitea_data: GiteaData, record: Recorder) -> Pushed:
    return record("the commit in the old cluster", gitea_data.backed_up())


@given("the new Gitea does not know the user")
def user_is_unknown(gitea_data: GiteaData, pushed: Pushed, record: Recorder) -> None:
    with blaming(DATA_NOT_REBUILT, Ref("Host", "", host_of(pushed.url))):
        assert not record("the new Gitea has the user's account", gitea_data.has_account(pushed.username))


@when("the operator restores the old cluster's newest backup of Gitea")
def operator_restores(gitea_data: GiteaData) -> None:
    gitea_data.restore()


@when(
    "the operator creates the user again at the identity provider, and links the account",
    target_fixture="person",
)
def operator_links_account(gitea_data: GiteaData, pushed: Pushed, eventually: Wait) -> Person:
    with blaming(DATA_NOT_REBUILT, Ref("Host", "", host_of(pushed.url))):
        eventually(
            lambda: gitea_data.has_account(pushed.username),
            bool,
            expected="the restored Gitea has the user's account",
            timeouts="service_answers",
        )
    return gitea_data.create_again(pushed.username)


@then("the user signs in to Gitea", target_fixture="visitor")
def user_signs_in(
    relying_party: GetParty, sign_in: SignIn, person: Person, pushed: Pushed, record: Recorder
) -> Walker:
    attempt = sign_in(relying_party("Gitea"), person)
    with blaming(LOGIN_NOT_COMPLETED, attempt.party.ref):
        assert record("the login to Gitea", attempt.returns()) == SignedIn(pushed.username)
    return attempt.visitor


@then("the user's clone of the private repository has the same commit")
def clone_has_same_commit(gitea_data: GiteaData, visitor: Walker, pushed: Pushed, record: Recorder) -> None:
    with blaming(DATA_NOT_REBUILT, Ref("Host", "", host_of(pushed.url))):
        assert record("the cloned commit", gitea_data.clone(visitor, pushed.url)) == pushed.commit
