"""Steps that check that applications and the identity provider reject forged OIDC logins."""

from collections.abc import Callable, Mapping
from dataclasses import dataclass
from urllib.parse import urlsplit

from pytest_bdd import given, parsers, scenarios, then, when

from clusterspec.core.findings.blame import blaming
from clusterspec.core.findings.ref import Ref
from clusterspec.journeys.messages import format_value
from clusterspec.journeys.rules.shared import (
    INVALID_LOGIN_NOT_REJECTED,
    LOGIN_NOT_COMPLETED,
    LOGIN_NOT_STARTED,
)
from clusterspec.journeys.shared.people import SsoUser, SsoUsers
from clusterspec.journeys.shared.provider import GetOidcClient
from clusterspec.journeys.shared.record import Recorder
from clusterspec.journeys.shared.relying_parties import (
    AwaitCodeExpiry,
    GetSsoApplication,
    LoginAttempt,
    SignIn,
    SsoApplication,
)
from clusterspec.journeys.wiring import StopAsUnsupported
from clusterspec.probes.oidc import codes
from clusterspec.probes.oidc.relying_party import (
    REASON_AUDIENCE,
    REASON_CODE,
    REASON_STATE,
    Refusal,
    SignedIn,
    Start,
)
from clusterspec.probes.oidc.signin import REASON_REDIRECT_URI, Callback, Denied, LoginPage
from clusterspec.probes.oidc.tokens import RefusedExchange
from clusterspec.probes.outcomes import NetworkFailure
from clusterspec.target.inventory import Identity, Inventory

scenarios("identity/forgeries.feature")

UNKNOWN_CLIENT = frozenset({"invalid_client", "unauthorized_client"})
"""The error codes for a wrong client secret.

RFC 6749, section 5.2, specifies `invalid_client`, but Keycloak returns `unauthorized_client`.
"""
UNAUTHORIZED = frozenset({400, 401, 403})
REASONS = {"the state": REASON_STATE, "the code": REASON_CODE, "the audience": REASON_AUDIENCE}
ALTERATIONS: Mapping[str, Callable[[str], str]] = {
    "another host": lambda uri: uri.replace(_get_host(uri), f"not-{_get_host(uri)}", 1),
    "another path": lambda uri: f"https://{_get_host(uri)}/",
    "no TLS": lambda uri: uri.replace("https:", "http:", 1),
    "a longer path": lambda uri: f"{uri}/more",
}
_EXACT_URIS_ADVICE = (
    "Check that the client has only exact redirect URIs at the provider, and read the provider's log."
)
ProviderResponses = Mapping[str, LoginPage | Callback | Denied | NetworkFailure]


@dataclass(frozen=True, slots=True)
class AlteredLogins:
    """The provider's responses to one client's login requests, keyed by how the redirect URI was altered."""

    client: Ref
    answers: ProviderResponses


def _get_host(uri: str) -> str:
    return urlsplit(uri).netloc


def _complete_login(attempt: LoginAttempt, record: Recorder) -> SignedIn | Refusal | NetworkFailure:
    return record(f"the answer of {attempt.party.name}", attempt.follow_redirect(), attempt.party.internet)


@when(
    parsers.parse("the user signs in to {name:S}, and another client exchanges the code with a wrong secret"),
    target_fixture="attempt",
)
def code_is_stolen(
    sign_in: SignIn, relying_party: GetSsoApplication, name: str, person: SsoUser
) -> LoginAttempt:
    return sign_in(relying_party(name), person)


@then("the token endpoint rejects that client")
def wrong_secret_is_rejected(attempt: LoginAttempt, as_client: GetOidcClient, record: Recorder) -> None:
    thief = as_client.with_wrong_secret(attempt.party.name)
    answer = record("the exchange with a wrong secret", thief.exchange(attempt.callback), thief.internet)
    with blaming(INVALID_LOGIN_NOT_REJECTED, thief.ref):
        assert _is_unknown_client(answer), (
            f"the token endpoint did not reject the wrong client secret: {answer}"
        )


def _is_unknown_client(answer: object) -> bool:
    refused = isinstance(answer, RefusedExchange)
    return refused and answer.error in UNKNOWN_CLIENT and answer.status in UNAUTHORIZED


@then(parsers.parse("the same code still signs the user in to {name:S}"))
def code_still_works(attempt: LoginAttempt, person: SsoUser, record: Recorder) -> None:
    with blaming(LOGIN_NOT_COMPLETED, attempt.party.ref):
        outcome = _complete_login(attempt, record)
        assert outcome == SignedIn(attempt.party.username_of(person)), (
            f"the login with the same code ended with: {format_value(outcome)}; expected: "
            f"{format_value(SignedIn(attempt.party.username_of(person)))}"
        )


@when(
    parsers.parse(
        "a login to {name:S} names a redirect URI with another host, another path, no TLS or a longer path"
    ),
    target_fixture="altered",
)
def redirect_uri_is_altered(
    relying_party: GetSsoApplication, inventory: Inventory, name: str, record: Recorder
) -> AlteredLogins:
    party = relying_party(name)
    responses = {
        alteration: _start_altered_login(party, inventory.identity, alter)
        for alteration, alter in ALTERATIONS.items()
    }
    return AlteredLogins(
        party.client_ref, record("the provider's answer by alteration", responses, party.internet)
    )


def _start_altered_login(
    party: SsoApplication, identity: Identity, alter: Callable[[str], str]
) -> LoginPage | Callback | Denied | NetworkFailure:
    visitor = party.visitor()
    start = party.begin(visitor)
    with blaming(LOGIN_NOT_STARTED, party.ref):
        assert isinstance(start, Start), f"a login to {party.name} does not redirect to the provider: {start}"
    altered = codes.replace_query_params(start.location, redirect_uri=alter(start.redirect_uri))
    return codes.open_authorization(visitor, identity.kind, altered)


@then("the provider rejects each of these URIs and does not redirect")
def altered_redirect_uris_are_rejected(altered: AlteredLogins) -> None:
    accepted = {
        alteration: str(answer)
        for alteration, answer in altered.answers.items()
        if not isinstance(answer, Denied) or answer.why != REASON_REDIRECT_URI
    }
    with blaming(INVALID_LOGIN_NOT_REJECTED, altered.client, _EXACT_URIS_ADVICE):
        assert accepted == {}, f"the provider did not reject altered redirect URIs: {format_value(accepted)}"


@when(
    parsers.parse("the user signs in to {name:S}, and returns with an altered state"),
    target_fixture="attempt",
)
def returns_with_altered_state(
    sign_in: SignIn, relying_party: GetSsoApplication, name: str, person: SsoUser
) -> LoginAttempt:
    return sign_in(relying_party(name), person).follow_changed_redirect(state="not-what-was-sent")


@when(
    parsers.parse("the user signs in to {name:S}, and returns with an expired code"), target_fixture="attempt"
)
def returns_with_expired_code(
    sign_in: SignIn,
    relying_party: GetSsoApplication,
    name: str,
    person: SsoUser,
    await_code_expiry: AwaitCodeExpiry,
) -> LoginAttempt:
    attempt = sign_in(relying_party(name), person)
    await_code_expiry(attempt.answered_at)
    return attempt.follow_changed_redirect()


@when(
    parsers.parse("the user signs in to {name:S}, and returns with a code of another client"),
    target_fixture="attempt",
)
def returns_with_foreign_code(
    sign_in: SignIn, relying_party: GetSsoApplication, name: str, person: SsoUser
) -> LoginAttempt:
    attempt = sign_in(relying_party(name), person)
    other_attempt = sign_in(relying_party.another(name), person)
    return attempt.follow_changed_redirect(code=other_attempt.callback.code)


@then(parsers.parse("{name:S} rejects the login because of {what}"))
def party_rejects(
    attempt: LoginAttempt, name: str, what: str, sign_in: SignIn, people: SsoUsers, record: Recorder
) -> None:
    answer = _require_rejection(attempt, name, record)
    with blaming(INVALID_LOGIN_NOT_REJECTED, attempt.party.ref):
        assert (answer.session, answer.why) == (
            "",
            REASONS[what] if attempt.party.application.api.ERRORS else "",
        ), f"{name}: {answer}"
    _require_control_login(attempt.party, people, sign_in, record)


def _require_rejection(attempt: LoginAttempt, name: str, record: Recorder) -> Refusal:
    answer = record(f"the answer of {name}", attempt.outcome, attempt.party.internet)
    with blaming(INVALID_LOGIN_NOT_REJECTED, attempt.party.ref):
        assert isinstance(answer, Refusal), f"{name} does not reject the login: {answer}"
    return answer


def _require_control_login(
    party: SsoApplication, people: SsoUsers, sign_in: SignIn, record: Recorder
) -> None:
    """If the application's errors are unknown, only a control shows that the forgery caused the rejection."""
    if party.application.api.ERRORS:
        return
    person = people.make()
    attempt, expected = sign_in(party, person), SignedIn(party.username_of(person))
    with blaming(LOGIN_NOT_COMPLETED, party.ref):
        outcome = _complete_login(attempt, record)
        assert outcome == expected, (
            f"the login without a forgery ended with: {format_value(outcome)}; expected: {format_value(expected)}"
        )


@given("a scope that makes the provider issue ID tokens for another audience", target_fixture="scope")
def foreign_audience(inventory: Inventory, unsupported: StopAsUnsupported) -> str:
    return inventory.identity.foreign_audience or unsupported("[identity] has no foreign_audience")


@when(
    parsers.parse("the user signs in to {name:S}, and the browser adds that scope"), target_fixture="attempt"
)
def returns_with_foreign_audience(
    sign_in: SignIn, relying_party: GetSsoApplication, name: str, person: SsoUser, scope: str
) -> LoginAttempt:
    return sign_in(relying_party(name), person, extra_scope=scope).follow_changed_redirect()


@then(parsers.parse("without that scope {name:S} signs the user in"))
def own_audience_is_accepted(
    sign_in: SignIn, attempt: LoginAttempt, person: SsoUser, record: Recorder
) -> None:
    outcome = _complete_login(sign_in(attempt.party, person), record)
    with blaming(LOGIN_NOT_COMPLETED, attempt.party.ref):
        assert outcome == (expected := SignedIn(attempt.party.username_of(person))), (
            f"the login without the extra scope ended with: {format_value(outcome)}; expected: {format_value(expected)}"
        )
