"""Steps that check that a member of the admin group can read a Vault secret and other SSO users cannot."""

from pytest_bdd import given, scenarios, then

from clusterspec.core.findings.blame import blaming
from clusterspec.core.jsonobjects import get_mapping
from clusterspec.journeys import subjects
from clusterspec.journeys.messages import format_value
from clusterspec.journeys.rules.secrets import ADMINISTRATOR_CANNOT_READ, VAULT_LOGIN_FAILS, VAULT_WRITE_FAILS
from clusterspec.journeys.shared import vault
from clusterspec.journeys.shared.people import SsoUser, SsoUsers
from clusterspec.journeys.shared.record import Recorder, no_findings
from clusterspec.journeys.shared.relying_parties import GetSsoApplication, SignIn, SsoApplication
from clusterspec.journeys.shared.vault import ScratchKv
from clusterspec.probes.products.session import Login, Session
from clusterspec.probes.products.vault import api

scenarios("secrets/readers.feature")

VAULT, NAME, VALUES = "Vault", "note", {"text": "for administrators"}


def _open_session(party: SsoApplication, person: SsoUser, sign_in: SignIn) -> Session:
    attempt = sign_in(party, person)
    login = api.login(attempt.visitor, attempt.callback.url)
    with blaming(VAULT_LOGIN_FAILS, subjects.host_ref(party.host)):
        assert isinstance(login, Login), f"the login to {party.name} failed: {login}"
    return Session("vault", party.host, party.internet, party.roots, login.headers)


def _read_values(session: Session, path: str, record: Recorder) -> object:
    answer = session.request_json("read a secret as an administrator", "GET", path)
    return record("what the administrator reads", get_mapping(answer, "data", "data"), session.vantage)


@given("a new secret in the store", target_fixture="secret_path")
def new_secret(scratch_kv: ScratchKv) -> str:
    with blaming(VAULT_WRITE_FAILS, vault.VAULT):
        version = scratch_kv.write(NAME, **VALUES)
        assert version == 1, f"Vault stored the secret as version {version}, not version 1"
    return f"/v1/{scratch_kv.mount}/data/{scratch_kv.path(NAME)}"


@then("a user of the admin group signs in, and reads its value")
def administrator_reads(
    relying_party: GetSsoApplication, people: SsoUsers, sign_in: SignIn, secret_path: str, record: Recorder
) -> None:
    party = relying_party(VAULT)
    session = _open_session(party, people.make(str(party.settings.admin_group)), sign_in)
    with blaming(ADMINISTRATOR_CANNOT_READ, subjects.host_ref(party.host)):
        assert (values := _read_values(session, secret_path, record)) == VALUES, (
            f"the administrator read {format_value(values)} from the test secret; expected {format_value(VALUES)}"
        )


@then("a user outside that group signs in, and is denied access to it")
def user_is_refused(
    relying_party: GetSsoApplication, people: SsoUsers, sign_in: SignIn, secret_path: str
) -> None:
    advice = "Remove the secrets' paths from Vault's `default` policy and from the token_policies of the login role."
    session = _open_session(relying_party(VAULT), people.make(), sign_in)
    no_findings(
        session.check_denied("every user who may sign in", "read a secret", "GET", secret_path, advice)
    )
