"""Steps that check that an OIDC authorization code is bound to its client (PKCE), single-use and short-lived."""

from collections.abc import Mapping
from dataclasses import dataclass

from pytest_bdd import parsers, scenarios, then, when

from clusterspec.core.findings.blame import blaming
from clusterspec.core.findings.ref import Ref
from clusterspec.journeys.messages import describe_mismatch, format_value
from clusterspec.journeys.rules.identity import CODE_EXCHANGE_DIFFERS
from clusterspec.journeys.shared.people import SsoUser
from clusterspec.journeys.shared.provider import (
    AuthorizationGrant,
    GetOidcClient,
    OidcClient,
    TokenExchangeResult,
)
from clusterspec.journeys.shared.record import Recorder
from clusterspec.journeys.shared.relying_parties import AwaitCodeExpiry
from clusterspec.probes.oidc import tokens
from clusterspec.probes.oidc.tokens import RefusedExchange, Tokens

scenarios("identity/codes.feature")


@dataclass(frozen=True, slots=True)
class Exchanges:
    """The token endpoint's responses to one client, keyed by a label for each request."""

    client: Ref
    answers: Mapping[str, TokenExchangeResult]

    @property
    def results(self) -> dict[str, str]:
        """The outcome of each request: "tokens" if it succeeded, or else the error code."""
        return {request: _summarize_exchange(answer) for request, answer in self.answers.items()}


def _summarize_exchange(exchanged: TokenExchangeResult) -> str:
    if isinstance(exchanged, Tokens):
        return "tokens"
    return exchanged.error if isinstance(exchanged, RefusedExchange) else str(exchanged)


@when(
    parsers.parse(
        "codes for {name:S} are exchanged with a wrong code_verifier, with none, and with the right one"
    ),
    target_fixture="exchanges",
)
def exchanged_with_verifiers(
    as_client: GetOidcClient, name: str, person: SsoUser, record: Recorder
) -> Exchanges:
    client = as_client(name)
    responses = {verifier: _exchange(client, person, verifier) for verifier in ("another", "none", "right")}
    return Exchanges(client.ref, record("the exchange by code_verifier", responses, client.internet))


def _exchange(client: OidcClient, person: SsoUser, verifier_kind: str) -> TokenExchangeResult:
    correct_verifier = tokens.new_verifier()
    sent_verifier = {"another": tokens.new_verifier(), "none": None, "right": correct_verifier}[verifier_kind]
    return client.exchange(client.code(person, correct_verifier).callback, sent_verifier)


@then("only the right code_verifier succeeds, and the others fail with invalid_grant")
def only_right_verifier_succeeds(exchanges: Exchanges) -> None:
    with blaming(CODE_EXCHANGE_DIFFERS, exchanges.client):
        expected = {"another": "invalid_grant", "none": "invalid_grant", "right": "tokens"}
        assert exchanges.results == expected, describe_mismatch(
            "code exchange results, by code_verifier", exchanges.results, expected
        )


@when(parsers.parse("the user's code for {name:S} is exchanged twice"), target_fixture="exchanges")
def exchanged_twice(as_client: GetOidcClient, name: str, person: SsoUser, record: Recorder) -> Exchanges:
    client = as_client(name)
    return Exchanges(client.ref, record("each exchange", _exchange_twice(client, person), client.internet))


def _exchange_twice(client: OidcClient, person: SsoUser) -> dict[str, TokenExchangeResult]:
    callback = client.code(person).callback
    return {attempt: client.exchange(callback) for attempt in ("first", "second")}


@then("the first exchange succeeds, and the second fails with invalid_grant")
def only_first_exchange_succeeds(exchanges: Exchanges) -> None:
    with blaming(CODE_EXCHANGE_DIFFERS, exchanges.client):
        expected = {"first": "tokens", "second": "invalid_grant"}
        assert exchanges.results == expected, describe_mismatch(
            "results of exchanging the same code twice", exchanges.results, expected
        )


@when(
    parsers.parse("the user's code for {name:S} is exchanged after the code lifetime in the inventory"),
    target_fixture="exchanges",
)
def exchanged_late(
    as_client: GetOidcClient, name: str, person: SsoUser, await_code_expiry: AwaitCodeExpiry, record: Recorder
) -> Exchanges:
    client = as_client(name)
    grant = client.code(person)
    return Exchanges(
        client.ref,
        {
            "late": record(
                "the late exchange", _exchange_after_expiry(client, grant, await_code_expiry), client.internet
            )
        },
    )


def _exchange_after_expiry(
    client: OidcClient, grant: AuthorizationGrant, await_code_expiry: AwaitCodeExpiry
) -> TokenExchangeResult:
    await_code_expiry(grant.at)
    return client.exchange(grant.callback)


@then("the exchange fails with invalid_grant")
def late_exchange_fails(exchanges: Exchanges) -> None:
    with blaming(CODE_EXCHANGE_DIFFERS, exchanges.client):
        assert exchanges.results["late"] == "invalid_grant", (
            f"the exchange of an expired code returned {format_value(exchanges.results['late'])}; "
            "expected invalid_grant"
        )
