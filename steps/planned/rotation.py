"""Steps that check that ExternalSecrets come from Vault and that a database password can be rotated.

The inventory's `[rotation]` table names the ExternalSecret and the application to test. The scenario changes the
password in Vault, waits for the database to accept it, and changes it back.
"""

from collections.abc import Iterable
from dataclasses import dataclass
from datetime import timedelta
from http import HTTPStatus
from typing import cast

import pytest
from pytest_bdd import given, scenarios, then, when

from clusterspec.core.findings.blame import blaming
from clusterspec.core.findings.ref import Ref
from clusterspec.core.text import join_with_and
from clusterspec.journeys.rules.planned import NOT_FROM_VAULT, NOT_YET_BUILT, PASSWORD_NOT_ROTATED
from clusterspec.journeys.rules.shared import SERVICE_NOT_ANSWERING
from clusterspec.journeys.shared.record import Recorder, require_any
from clusterspec.journeys.shared.vault import ChangePassword, Password, PasswordChange
from clusterspec.journeys.subjects import first_object_ref
from clusterspec.journeys.wiring import GetNodeVantage, GetPodVantage, Wait
from clusterspec.probes import kubernetes
from clusterspec.probes.cluster.kubeapi import NON_TEST_SELECTOR
from clusterspec.probes.kubernetes import Api
from clusterspec.probes.outcomes import CannotObserve, NetworkFailure
from clusterspec.probes.recovery import databases
from clusterspec.probes.secret_stores import external_secrets
from clusterspec.probes.secret_stores.external_secrets import ExternalSecret
from clusterspec.probes.secret_stores.origins import find_unmanaged_secrets
from clusterspec.probes.vantage import Vantage
from clusterspec.probes.web import http
from clusterspec.probes.web.http import Response
from clusterspec.target.inventory import Inventory
from clusterspec.target.inventory.rotation import Rotation

scenarios("planned/rotation.feature")

DAY = timedelta(days=1)


@given("the ExternalSecrets of the platform", target_fixture="synced")
def of_the_platform(api: Api, record: Recorder) -> tuple[ExternalSecret, ...]:
    platform_secrets = external_secrets.list_external_secrets(api, selector=NON_TEST_SELECTOR)
    return require_any("ExternalSecret", record("the ExternalSecrets", platform_secrets))


@then("each of them has all its values from Vault, and none from a generator")
def no_generator(api: Api, record: Recorder, synced: tuple[ExternalSecret, ...]) -> None:
    vaults = [
        store
        for store in record("the stores", external_secrets.list_stores(api))
        if store.provider == "vault"
    ]
    not_from_vault = [
        secret for secret in synced if secret.generators or not any(map(secret.is_from, vaults))
    ]
    with blaming(NOT_FROM_VAULT, first_object_ref("ExternalSecret", not_from_vault)):
        assert not not_from_vault, (
            f"ExternalSecrets with a value from a generator or another store: {_format_names(not_from_vault)}"
        )


@then(
    "they provide every Secret, except certificates, SealedSecrets and those from the bootstrap or an operator"
)
def no_secret_beside_vault(
    api: Api, record: Recorder, inventory: Inventory, synced: tuple[ExternalSecret, ...]
) -> None:
    exempt = _list_exempt_secrets(inventory, synced)
    unmanaged = record("the Secrets from other sources", find_unmanaged_secrets(api, exempt))
    with blaming(NOT_FROM_VAULT, first_object_ref("Secret", unmanaged)):
        assert not unmanaged, (
            f"Secrets that no ExternalSecret provides: {join_with_and(list(map(str, unmanaged)))}"
        )


def _list_exempt_secrets(inventory: Inventory, synced: tuple[ExternalSecret, ...]) -> set[Ref]:
    exempt = {Ref("Secret", secret.namespace, secret.target) for secret in synced}
    # Vault cannot hold the keys that unseal it.
    if vault := inventory.services.get("vault"):
        exempt.add(Ref("Secret", vault.namespace, inventory.vault.unseal_keys))
    return exempt


@then("each of them is Ready and refreshed at least once a day")
def refreshed_daily(synced: tuple[ExternalSecret, ...]) -> None:
    stale = [
        secret for secret in synced if not secret.ready or secret.refresh is None or secret.refresh > DAY
    ]
    with blaming(NOT_YET_BUILT, first_object_ref("ExternalSecret", stale)):
        assert not stale, (
            f"ExternalSecrets that are not Ready, or refreshed less often than daily: {_format_names(stale)}"
        )


def _format_names(secrets: list[ExternalSecret]) -> str:
    return join_with_and([f"{secret.namespace}/{secret.name}" for secret in secrets])


@dataclass(frozen=True, slots=True)
class Database:
    """A database that reads its password from the Secret `secret`."""

    api: Api
    in_pod: GetPodVantage
    secret: Ref

    def logins(self) -> list[databases.Login]:
        """Return a login for each running database pod. Raise CannotObserve if there is none, as during a restart."""
        if logins := databases.list_logins_using_secret(self.api, self.secret.namespace, self.secret.name):
            return logins
        raise CannotObserve(
            "the database",
            self.api.vantage.name,
            f"no running database pod reads its password from the {self.secret}",
        )

    def accepts(self, *passwords: Password) -> dict[str, bool]:
        """Return whether the database accepts each password, keyed by the password's fingerprint."""
        login = self.logins()[0]
        container = self.in_pod(login.namespace, login.pod, login.container)
        return {
            str(password): databases.accepts_password(login, password.reveal().encode(), container)
            for password in passwords
        }


@dataclass(frozen=True, slots=True)
class Application:
    """The application that uses the database. The URL `path` must return HTTP 200."""

    api: Api
    node: Vantage
    service: Ref
    path: str

    def send_request(self) -> Response | NetworkFailure:
        """Request the application's configured path through its Service."""
        service = kubernetes.service(self.api, self.service.namespace, self.service.name)
        if service is None or not service.ports:
            raise CannotObserve("the application", self.api.vantage.name, f"there is no {self.service}")
        return http.get(self.node, f"http://{service.cluster_ip}:{service.ports[0].port}{self.path}")


@pytest.fixture
def rotation(inventory: Inventory) -> Rotation:
    """The inventory's `[rotation]` settings."""
    return cast("Rotation", inventory.rotation)


@pytest.fixture
def copier(api: Api, rotation: Rotation) -> ExternalSecret:
    """The ExternalSecret that copies the database password from Vault into a Secret."""
    namespace, _, name = rotation.secret.partition("/")
    matches = [
        secret for secret in external_secrets.list_external_secrets(api, namespace) if secret.name == name
    ]
    return require_any("such ExternalSecret", matches, Ref("ExternalSecret", namespace, name))[0]


@pytest.fixture
def database(api: Api, in_pod: GetPodVantage, copier: ExternalSecret) -> Database:
    """The database that reads the ExternalSecret's Secret."""
    return Database(api, in_pod, Ref("Secret", copier.namespace, copier.target))


@pytest.fixture
def application(api: Api, at_node: GetNodeVantage, inventory: Inventory, rotation: Rotation) -> Application:
    """The application that uses this database."""
    namespace, _, name = rotation.application.partition("/")
    node = at_node(inventory.workers[0].name)
    return Application(api, node, Ref("Service", namespace, name), rotation.path)


@pytest.fixture
def change(
    api: Api,
    eventually: Wait,
    copier: ExternalSecret,
    database: Database,
    password_change: ChangePassword,
) -> PasswordChange:
    """A handle on the database password in Vault: `make()` sets a new password and `remove()` restores the old one."""
    (login, *_) = eventually(database.logins, lambda _: True, expected="the database runs", timeouts="reload")
    key = login.key
    # Find where in Vault the Secret's password key comes from, as (mount, path, property).
    # A source for exactly this key precedes one that copies all keys (key "").
    vault_fields = [
        (*store.place(source.path), source.property or key)
        for store in external_secrets.list_stores(api)
        if copier.is_from(store) and (store.provider, store.version) == ("vault", "v2")
        for source in sorted(copier.sources, key=lambda candidate: not candidate.key)
        if source.key in {key, ""}
    ]
    with blaming(NOT_FROM_VAULT, Ref("ExternalSecret", copier.namespace, copier.name)):
        assert vault_fields, f"the key {key} is not copied unchanged from a Vault KV version 2 engine"
    return password_change(*vault_fields[0], copier.namespace, copier.name)


@pytest.fixture
def passwords(change: PasswordChange) -> list[Password]:
    """The passwords used so far, starting with the one that is now in Vault. The database must accept only that one.

    The When steps reorder this list, so `database_follows` serves before the change, after it, and after the reversal.
    """
    return [change.current()]


@given("a database accepts the password that Vault has for it")
@then("in time the database accepts the new password, and refuses the old one")
@then("in time the database accepts only the old password again")
def database_follows(eventually: Wait, database: Database, passwords: list[Password]) -> None:
    expected = _describe_acceptance(password is passwords[0] for password in passwords)
    with blaming(PASSWORD_NOT_ROTATED, database.secret):
        eventually(
            lambda: _describe_acceptance(database.accepts(*passwords).values()),
            lambda actual: actual == expected,
            expected=expected,
            timeouts="reload",
        )


def _describe_acceptance(accepted: Iterable[bool]) -> str:
    names = ("the current password from Vault", "the previous password")
    verbs = ("accepts" if is_accepted else "refuses" for is_accepted in accepted)
    return "the database " + ", and ".join(f"{verb} {name}" for verb, name in zip(verbs, names, strict=False))


@given("its application answers")
@then("its application answers")
def application_answers(eventually: Wait, application: Application) -> None:
    with blaming(SERVICE_NOT_ANSWERING, application.service):
        eventually(
            application.send_request,
            lambda answer: isinstance(answer, Response) and answer.status == HTTPStatus.OK,
            expected=f"the {application.service} returns HTTP 200 for {application.path}",
            timeouts="reload",
            vantage=application.node.name,
        )


@when("the password changes in Vault")
def password_changes(change: PasswordChange, passwords: list[Password]) -> None:
    passwords.insert(0, change.make())


@when("the password is changed back")
def password_is_changed_back(change: PasswordChange, passwords: list[Password]) -> None:
    change.remove()
    passwords.reverse()
