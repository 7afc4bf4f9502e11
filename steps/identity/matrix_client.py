"""Steps that check that a Matrix client can sign a user in with SSO.

After the SSO login, the homeserver issues a single-use login token, which the client exchanges for a session.
"""

from dataclasses import dataclass, replace
from functools import partial

from pytest_bdd import scenarios, then, when

from clusterspec.core.findings.blame import blaming
from clusterspec.journeys.messages import format_value
from clusterspec.journeys.rules.shared import (
    INVALID_LOGIN_NOT_REJECTED,
    LOGIN_NOT_COMPLETED,
    LOGIN_NOT_STARTED,
)
from clusterspec.journeys.shared.people import SsoUser
from clusterspec.journeys.shared.rate_limits import retry_rate_limited
from clusterspec.journeys.shared.record import Recorder
from clusterspec.journeys.shared.relying_parties import GetSsoApplication, SignIn, SsoApplication
from clusterspec.probes.oidc.relying_party import REASON_CODE, Refusal, SignedIn
from clusterspec.probes.oidc.walk import Page
from clusterspec.probes.outcomes import NetworkFailure
from clusterspec.probes.products.matrix import api

scenarios("identity/matrix_client.feature")

MATRIX = "Matrix"
OfferedProviders = tuple[str, ...] | Page | NetworkFailure


@dataclass(frozen=True, slots=True)
class Client:
    """A user's Matrix client.

    `answer` is its login token or an error, and `exchanges` are the responses to sending that token twice.
    """

    party: SsoApplication
    answer: str | Refusal | NetworkFailure
    exchanges: tuple[SignedIn | Refusal | NetworkFailure, ...] = ()

    def exchange(self) -> SignedIn | Refusal | NetworkFailure:
        """Exchange the login token for a session."""
        with blaming(LOGIN_NOT_COMPLETED, self.party.ref):
            assert isinstance(self.answer, str), f"the Matrix client has no login token: {self.answer}"
        return api.exchange_login_token(self.party.visitor(), self.party.host, self.answer)


@when("a client requests the login flows of Matrix", target_fixture="offered")
def login_flows(relying_party: GetSsoApplication, record: Recorder) -> OfferedProviders:
    party = relying_party(MATRIX)
    return record(
        "the offered identity providers", api.list_sso_providers(party.visitor(), party.host), party.internet
    )


@then("the login flows include single sign-on with the identity provider")
def provider_is_offered(offered: OfferedProviders, relying_party: GetSsoApplication) -> None:
    provider = relying_party(MATRIX).settings.login_start.rpartition("/")[2]
    with blaming(LOGIN_NOT_STARTED, relying_party(MATRIX).ref):
        assert isinstance(offered, tuple), f"the Matrix server did not return its login flows: {offered}"
        assert provider in offered, (
            f"Matrix offers the identity providers {format_value(offered)}; expected {provider}"
        )


@when("the user signs in to Matrix with a Matrix client", target_fixture="client")
def signs_in_by_client(sign_in: SignIn, relying_party: GetSsoApplication, person: SsoUser) -> Client:
    party = relying_party(MATRIX)
    try_login = partial(_sign_in_client, sign_in, party, person)
    return retry_rate_limited(
        try_login(),
        try_login,
        party.eventually,
        lambda client: next(reversed(client.exchanges), None),
        logins=2,
    )


def _sign_in_client(sign_in: SignIn, party: SsoApplication, person: SsoUser) -> Client:
    """Sign in, and exchange the login token twice in quick succession.

    A later second exchange would be rejected because the token has expired, which would not prove single use.
    """
    attempt = sign_in(party, person)
    client = Client(party, api.fetch_login_token(attempt.visitor, attempt.callback.url))
    if not isinstance(client.answer, str):
        return client
    first = client.exchange()
    return replace(client, exchanges=(first, client.exchange() if isinstance(first, SignedIn) else first))


@then("the client gets a login token")
def client_has_login_token(client: Client) -> None:
    # Check outside the assertion, because pytest would print the token on failure.
    has_token = isinstance(client.answer, str) and bool(client.answer)
    with blaming(LOGIN_NOT_COMPLETED, client.party.ref):
        assert has_token, "the Matrix client has no login token"


@then("Matrix exchanges it for a session of the user")
def token_opens_session(client: Client, person: SsoUser, record: Recorder) -> None:
    session = record("the session of the login token", client.exchanges[0], client.party.internet)
    with blaming(LOGIN_NOT_COMPLETED, client.party.ref):
        assert session == SignedIn(client.party.username_of(person)), (
            f"the login token exchange ended with: {format_value(session)}; expected: "
            f"{format_value(SignedIn(client.party.username_of(person)))}"
        )


@then("Matrix rejects a second exchange")
def second_exchange_is_rejected(client: Client, record: Recorder) -> None:
    answer = record("the second exchange", client.exchanges[1], client.party.internet)
    with blaming(INVALID_LOGIN_NOT_REJECTED, client.party.ref):
        assert isinstance(answer, Refusal) and answer.why == REASON_CODE, (  # noqa: PT018 - one check
            f"Matrix did not reject the reused login token as invalid: {answer}"
        )
