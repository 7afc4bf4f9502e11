"""Steps that create a user and a Git commit, and back up both before the platform is destroyed.

The steps in `restore.py` later check that the rebuilt platform can restore them.
"""

from collections.abc import Callable
from typing import Protocol

from pytest_bdd import given, scenarios, then, when

from clusterspec.check.health.workloads.jobs import JOB_FAILED
from clusterspec.core.findings.blame import blaming
from clusterspec.core.findings.ref import Ref
from clusterspec.journeys.rules.shared import CONDITION_NOT_MET, LOGIN_NOT_COMPLETED
from clusterspec.journeys.shared.rebuilt_data import GiteaData, IdentityData, Pushed
from clusterspec.journeys.shared.record import Recorder
from clusterspec.journeys.shared.relying_parties import GetSsoApplication, LoginAttempt, SignIn
from clusterspec.journeys.wiring import Wait
from clusterspec.probes.cluster import backups
from clusterspec.probes.kubernetes import Api
from clusterspec.probes.oidc.relying_party import SignedIn
from clusterspec.probes.oidc.walk import LoginSession

scenarios("bootstrap/backup.feature")


class Repository(Protocol):
    """A user's Gitea repository. `push` pushes a commit of the given size and returns its hash."""

    @property
    def url(self) -> str: ...
    def push(self, megabytes: int) -> str: ...


NewRepository = Callable[[LoginSession, str], Repository]
"""Creates a repository, given a signed-in HTTP client (`LoginSession`) and Gitea's hostname."""


@given("a user has signed in to Gitea, and pushed a commit to a private repository", target_fixture="pushed")
def user_has_pushed(
    relying_party: GetSsoApplication,
    identity_data: IdentityData,
    sign_in: SignIn,
    new_repository: NewRepository,
    record: Recorder,
) -> Pushed:
    attempt = sign_in(relying_party("Gitea"), identity_data.new_user())
    return record("the pushed commit", _push_commit(attempt, new_repository))


def _push_commit(attempt: LoginAttempt, new_repository: NewRepository) -> Pushed:
    outcome = attempt.follow_redirect()
    with blaming(LOGIN_NOT_COMPLETED, attempt.party.ref):
        assert isinstance(outcome, SignedIn), f"the login to Gitea failed: {outcome}"
    repository = new_repository(attempt.visitor, attempt.party.host)
    return Pushed(outcome.name, repository.url, repository.push(1))


@when("Gitea's backup runs", target_fixture="job")
def backup_runs(gitea_data: GiteaData, api: Api, eventually: Wait) -> backups.Job:
    return _wait_for_job(api, gitea_data.namespace, gitea_data.back_up(), eventually)


@when("the identity provider's backup runs", target_fixture="job")
def provider_backup_runs(identity_data: IdentityData, api: Api, eventually: Wait) -> backups.Job:
    return _wait_for_job(api, identity_data.namespace, identity_data.back_up(), eventually)


def _wait_for_job(api: Api, namespace: str, name: str, eventually: Wait) -> backups.Job:
    with blaming(CONDITION_NOT_MET, Ref("Job", namespace, name)):
        return eventually(
            lambda: backups.get_job(api, namespace, name),
            lambda job: bool(job.succeeded or job.over),
            expected="the backup Job has finished",
            timeouts="snapshot_taken",
        )


@then("the backup succeeds")
def backup_succeeds(job: backups.Job, gitea_data: GiteaData, pushed: Pushed) -> None:
    with blaming(JOB_FAILED, Ref("Job", gitea_data.namespace, job.name)):
        assert job.succeeded, str(job)
    gitea_data.note_backed_up(pushed)


@then("that backup succeeds too")
def provider_backup_succeeds(job: backups.Job, identity_data: IdentityData, pushed: Pushed) -> None:
    with blaming(JOB_FAILED, Ref("Job", identity_data.namespace, job.name)):
        assert job.succeeded, str(job)
    identity_data.note_backed_up(pushed.username)
