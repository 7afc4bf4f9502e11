"""An authorization code is bound to its client, single-use and short-lived."""

from __future__ import annotations

from pytest_bdd import parsers, scenarios, then, when

from clusterspec.probes.oidc import tokens
from clusterspec.probes.oidc.tokens import RefusedExchange, Tokens
from clusterspec.steps.vocabulary.people import Person
from clusterspec.steps.vocabulary.provider import AsClient, Exchanged, GetClient, Given
from clusterspec.steps.vocabulary.record import Recorder
from clusterspec.steps.vocabulary.relying_parties import Expire

scenarios("identity/codes.feature")

Exchanges = dict[str, Exchanged]


def _result(exchanged: Exchanged) -> str:
    """Return "tokens", or the error code."""
    if isinstance(exchanged, Tokens):
        return "tokens"
    return exchanged.error if isinstance(exchanged, RefusedExchange) else str(exchanged)


@when(
    parsers.parse("codes for {name:w} are exchanged with another, no and the right code_verifier"),
    target_fixture="exchanges",
)
def exchanged_with_verifiers(as_client: GetClient, name: str, person: Person, record: Recorder) -> Exchanges:
    client = as_client(name)
    found = {verifier: _exchange(client, person, verifier) for verifier in ("another", "none", "right")}
    return record("the exchange by code_verifier", found, client.internet)


def _exchange(client: AsClient, person: Person, verifier: str) -> Exchanged:
    right = tokens.new_verifier()
    sent = {"another": tokens.new_verifier(), "none": None, "right": right}[verifier]
    return client.exchange(client.code(person, right).callback, sent)


@then("only the right code_verifier succeeds, and the others fail with invalid_grant")
def only_right_verifier_succeeds(exchanges: Exchanges) -> None:
    found = {verifier: _result(each) for verifier, each in exchanges.items()}
    assert found == {"another": "invalid_grant", "none": "invalid_grant", "right": "tokens"}


@when(parsers.parse("the user's code for {name:w} is exchanged twice"), target_fixture="exchanges")
def exchanged_twice(as_client: GetClient, name: str, person: Person, record: Recorder) -> Exchanges:
    client = as_client(name)
    callback = client.code(person).callback
    return record(
        "each exchange", {time: client.exchange(callback) for time in ("first", "second")}, client.internet
    )


@then("the first exchange succeeds, and the second fails with invalid_grant")
def only_first_exchange_succeeds(exchanges: Exchanges) -> None:
    found = {time: _result(each) for time, each in exchanges.items()}
    assert found == {"first": "tokens", "second": "invalid_grant"}


@when(
    parsers.parse("the user's code for {name:w} is exchanged after the code lifetime in the inventory"),
    target_fixture="late",
)
def exchanged_late(
    as_client: GetClient, name: str, person: Person, expire: Expire, record: Recorder
) -> Exchanged:
    client = as_client(name)
    given = client.code(person)
    return record("the late exchange", _late(client, given, expire), client.internet)


def _late(client: AsClient, given: Given, expire: Expire) -> Exchanged:
    expire(given.at)
    return client.exchange(given.callback)


@then("the exchange fails with invalid_grant")
def late_exchange_fails(late: Exchanged) -> None:
    assert _result(late) == "invalid_grant"
