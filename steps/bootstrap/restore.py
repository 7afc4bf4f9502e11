"""Steps that check that a user's account and Git repository can be restored after a cluster rebuild.

The steps in `backup.py` made the backups. A user's subject is the OIDC `sub` claim. The `provider` fixture
bootstraps the cluster and is unrelated to the identity provider.
"""

from functools import partial

from pytest_bdd import given, scenarios, then, when

from clusterspec.check.health.workloads.jobs import JOB_FAILED
from clusterspec.core.findings.blame import blaming
from clusterspec.core.findings.ref import Ref
from clusterspec.journeys.messages import format_value
from clusterspec.journeys.rules.bootstrap import DATA_NOT_REBUILT
from clusterspec.journeys.rules.shared import LOGIN_NOT_COMPLETED
from clusterspec.journeys.shared.rebuilt_data import GiteaData, IdentityData, Pushed
from clusterspec.journeys.shared.record import Recorder
from clusterspec.journeys.shared.relying_parties import GetSsoApplication, SignIn
from clusterspec.journeys.wiring import Provider, Wait
from clusterspec.probes import refusals
from clusterspec.probes.cluster import backups
from clusterspec.probes.kubernetes import Api
from clusterspec.probes.oidc.relying_party import SignedIn
from clusterspec.probes.oidc.walk import LoginSession, host_of
from clusterspec.target.inventory import Inventory

scenarios("bootstrap/restore.feature")


@given(
    "a user's commit was backed up, and the platform was destroyed and bootstrapped since",
    target_fixture="pushed",
)
def commit_was_backed_up(gitea_data: GiteaData, record: Recorder) -> Pushed:
    return record("the commit in the old cluster", gitea_data.backed_up())


@given("neither the new identity provider nor the new Gitea knows the user")
def user_is_unknown(
    identity_data: IdentityData, gitea_data: GiteaData, pushed: Pushed, inventory: Inventory, record: Recorder
) -> None:
    with blaming(DATA_NOT_REBUILT, _get_identity_provider_ref(inventory)):
        subject = record("the user's subject before the restore", identity_data.subject(pushed.username))
        assert subject is None, (
            f"the identity provider already has user {pushed.username} before the restore, with subject "
            f"{format_value(subject)}"
        )
    with blaming(DATA_NOT_REBUILT, Ref("Host", "", host_of(pushed.url))):
        assert not record("the new Gitea has the user's account", gitea_data.has_account(pushed.username)), (
            f"Gitea already has the account {pushed.username} before the restore"
        )


def _get_identity_provider_ref(inventory: Inventory) -> Ref:
    return Ref("Host", "", host_of(inventory.identity.issuer))


@when("the old cluster's newest backups of the identity provider and of Gitea are restored")
def operator_restores(identity_data: IdentityData, gitea_data: GiteaData) -> None:
    identity_data.restore()
    gitea_data.restore()


@when(
    "another bootstrap gives the restored identity provider the new client secrets, and both backups run again"
)
def complete_restore(
    provider: Provider, identity_data: IdentityData, gitea_data: GiteaData, api: Api, eventually: Wait
) -> None:
    bootstrap_sets_secrets(provider)
    # So far, the new cluster's backups hold only the data that the restore has replaced.
    _back_up_restored_data(identity_data, gitea_data, api, eventually)


@when("another bootstrap gives the restored identity provider the new client secrets")
def bootstrap_sets_secrets(provider: Provider) -> None:
    with refusals.suspend_and_reset():
        provider.build()


@then("the identity provider has the user with the same OIDC subject, and Gitea has the user's account")
def user_is_back(
    identity_data: IdentityData,
    gitea_data: GiteaData,
    inventory: Inventory,
    eventually: Wait,
    record: Recorder,
) -> None:
    person, original_subject = identity_data.backed_up()
    with blaming(DATA_NOT_REBUILT, _get_identity_provider_ref(inventory)):
        assert (
            subject := record("the user's subject", identity_data.subject(person.username))
        ) == original_subject, (
            f"the restored user's OIDC subject is {format_value(subject)}; expected {format_value(original_subject)}"
        )
    with blaming(DATA_NOT_REBUILT, Ref("Host", "", host_of(gitea_data.backed_up().url))):
        eventually(
            lambda: gitea_data.has_account(person.username),
            bool,
            expected="the restored Gitea has the user's account",
            timeouts="service_answers",
        )


def _back_up_restored_data(
    identity_data: IdentityData, gitea_data: GiteaData, api: Api, eventually: Wait
) -> None:
    jobs = [Ref("Job", data.namespace, data.replace_backup()) for data in (gitea_data, identity_data)]
    for ref in jobs:
        with blaming(JOB_FAILED, ref):
            job = eventually(
                partial(backups.get_job, api, ref.namespace, ref.name),
                lambda job: bool(job.succeeded or job.over),
                expected=f"{ref} has finished",
                timeouts="snapshot_taken",
            )
            assert job.succeeded, str(job)


@then("the user signs in to Gitea with the same password", target_fixture="visitor")
def user_signs_in(
    relying_party: GetSsoApplication,
    sign_in: SignIn,
    identity_data: IdentityData,
    pushed: Pushed,
    record: Recorder,
) -> LoginSession:
    attempt = sign_in(relying_party("Gitea"), identity_data.backed_up()[0])
    with blaming(LOGIN_NOT_COMPLETED, attempt.party.ref):
        assert (outcome := record("the login to Gitea", attempt.follow_redirect())) == SignedIn(
            pushed.username
        ), (
            f"the login to Gitea ended with: {format_value(outcome)}; expected: "
            f"{format_value(SignedIn(pushed.username))}"
        )
    return attempt.visitor


@then("the user's clone of the private repository has the same commit")
def clone_has_same_commit(
    gitea_data: GiteaData, visitor: LoginSession, pushed: Pushed, record: Recorder
) -> None:
    with blaming(DATA_NOT_REBUILT, Ref("Host", "", host_of(pushed.url))):
        commit = record("the cloned commit", gitea_data.clone(visitor, pushed.url))
        assert commit == pushed.commit, (
            f"the restored repository is at commit {format_value(commit)}; expected {format_value(pushed.commit)}"
        )
