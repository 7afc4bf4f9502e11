"""Why relying parties refuse a callback, recognised by their errors, and the users of their sessions.

Gitea's, OpenBao's and Synapse's words are as they were heard; Harbor's and Grafana's are from their sources.
"""

import json
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any
from urllib.parse import urlsplit

import pytest

from clusterspec.probes.oidc.relying_party import (
    REASON_AUDIENCE,
    REASON_CODE,
    REASON_STATE,
    Refusal,
    SignedIn,
)
from clusterspec.probes.oidc.walk import LoginSession
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.products.catalogue import APPLICATIONS
from tests.unit.probes.sites import Answer, Asked, Said, Sites, openings

HOST = "app.example.org"
BACK = f"https://{HOST}/callback?code=c&state=s"


@pytest.fixture
def app(tmp_path: Path) -> Iterator[Callable[[Answer], Sites]]:
    yield from openings(tmp_path, (HOST,))


def refused(app: Callable[[Answer], Sites], party: str, message: str) -> Refusal:
    """Have a party refuse a callback in these words, on the page or in the document that it has for that."""
    no_session = Said('{"message": "Unauthorized", "errcode": "M_MISSING_TOKEN", "errors": []}', 401)
    on_a_page = Said(f'<div class="flash-error">{message}</div><strong id="errormsg">{message}</strong>', 400)
    in_json = Said(json.dumps({"errors": [message]}), 400)
    in_a_script = Said(f'<script>window.grafanaBootData = {{"loginError": {json.dumps(message)}}}</script>')

    def answer(asked: Asked) -> Said | None:
        path = urlsplit(asked.url).path
        if path == "/user/settings":
            return Said("", 303, "/user/login")
        if "callback" in path:
            return {"grafana": in_a_script, "harbor": in_json, "vault": in_json}.get(party, on_a_page)
        return no_session

    at = app(answer)
    came = APPLICATIONS[party].api.finish(LoginSession(at, at.roots), BACK)
    assert isinstance(came, Refusal)
    assert came.session == ""
    return came


VAULT_EXCHANGE = "Vault login failed. Error exchanging oidc code: Provider.Exchange: "
REFUSED: list[tuple[str, str, str]] = [
    ("gitea", REASON_STATE, "state token mismatch"),
    ("gitea", REASON_CODE, "oauth2: 'invalid_grant' 'Code not valid'"),
    (
        "gitea",
        REASON_AUDIENCE,
        "oauth2: error validating JWT token: audience in token does not match client key",
    ),
    ("gitea", "", "could not find a matching session for this request"),
    ("gitea", "", "oauth2: 'unauthorized_client' 'Invalid client or Invalid client credentials'"),
    ("gitea", "", "oauth2: cannot fetch token: 503 Service Unavailable"),
    (
        "gitea",
        "",
        "oauth2: error validating JWT token: issuer in token does not match issuer in OpenIDConfig",
    ),
    ("gitea", "", "oauth2: error validating JWT token: user info JWT token is expired"),
    ("vault", REASON_STATE, "Vault login failed. Expired or missing OAuth state."),
    (
        "vault",
        REASON_CODE,
        f"{VAULT_EXCHANGE}unable to exchange auth code with provider: oauth2: 'invalid_grant'",
    ),
    ("vault", REASON_AUDIENCE, f"{VAULT_EXCHANGE}id_token failed verification: invalid id_token audiences"),
    ("vault", "", f"{VAULT_EXCHANGE}unable to exchange auth code with provider: oauth2: 'invalid_client'"),
    ("vault", "", f"{VAULT_EXCHANGE}unable to exchange auth code with provider: dial tcp: no route to host"),
    ("vault", "", f"{VAULT_EXCHANGE}id_token failed verification: failed to verify signature"),
    ("matrix", REASON_STATE, "mismatching_session: Signatures do not match"),
    ("matrix", REASON_CODE, "invalid_grant: Code not valid"),
    ("matrix", REASON_AUDIENCE, "invalid_token: invalid_claim: Invalid claim: 'azp'"),
    ("matrix", REASON_AUDIENCE, "invalid_token: missing_claim: Missing claim: 'azp'"),
    ("matrix", "", "missing_session: No session cookie found"),
    ("matrix", "", "invalid_session: Invalid macaroon"),
    ("matrix", "", "invalid_client: Invalid client or Invalid client credentials"),
    ("matrix", "", "invalid_token: invalid_claim: Invalid claim: 'nonce'"),
    ("matrix", "", "invalid_token: expired_token: The token is expired"),
    ("matrix", "", "invalid_token: bad_signature: "),
    ("harbor", REASON_STATE, "State mismatch"),
    ("harbor", REASON_CODE, "oauth2: 'invalid_grant' 'Code not valid'"),
    ("harbor", "", "oauth2: cannot fetch token: 401 Unauthorized invalid_client"),
    ("harbor", "", "internal server error"),
    ("grafana", REASON_STATE, "Provided state does not match stored state"),
    ("grafana", REASON_CODE, "Failed to get token from provider"),
    ("grafana", "", "Missing saved oauth state"),
    ("grafana", "", "An internal error occurred in the OAuth client"),
]


@pytest.mark.parametrize(("party", "why", "message"), REFUSED)
def test_refusal_reason_is_derived_from_the_error_message_of_the_application(
    app: Callable[[Answer], Sites], party: str, why: str, message: str
) -> None:
    assert refused(app, party, message).why == why


def test_harbor_without_automatic_onboarding_names_the_setting(app: Callable[[Answer], Sites]) -> None:
    onboarding = Said("", 302, "/oidc-onboard?username=anna&redirect_url=")
    sites = app(lambda request: onboarding if "callback" in request.url else Said('{"errors": []}', 401))
    outcome = APPLICATIONS["harbor"].api.finish(LoginSession(sites, sites.roots), BACK)
    assert isinstance(outcome, Refusal)
    assert "`oidc_auto_onboard`" in outcome.message
    # Harbor accepted the code, so this must not count as the rejection of a forged login.
    assert outcome.why == ""


def test_every_reason_that_a_feature_names_is_recognised() -> None:
    for party, application in APPLICATIONS.items():
        expected = {REASON_STATE, REASON_CODE, *([REASON_AUDIENCE] if application.checks_audience else [])}
        assert set(application.api.ERRORS.values()) == expected, party
    examples = {(party, why) for party, why, _ in REFUSED if why}
    parties = {party for party, _ in examples}
    assert examples == {(party, why) for party in parties for why in APPLICATIONS[party].api.ERRORS.values()}


@pytest.mark.parametrize("name", APPLICATIONS)
def test_session_user_is_empty_if_the_application_denies_the_session(
    app: Callable[[Answer], Sites], name: str
) -> None:
    no_session = Said('{"errors": ["permission denied"]}', 403 if name == "vault" else 401)
    at = app(lambda asked: Said("", 303, "/user/login") if "settings" in asked.url else no_session)
    assert APPLICATIONS[name].api.session(LoginSession(at, at.roots), HOST) == ""


@pytest.mark.parametrize("name", APPLICATIONS)
@pytest.mark.parametrize(
    "instead", [Said("<h1>no available server</h1>", 503), Said("<h1>404</h1>", 404), Said("<h1>Hello</h1>")]
)
def test_session_user_is_unknown_on_an_unexpected_response(
    app: Callable[[Answer], Sites], name: str, instead: Said
) -> None:
    at = app(lambda _asked: instead)
    with pytest.raises(CannotObserve, match="the signed-in user"):
        APPLICATIONS[name].api.session(LoginSession(at, at.roots), HOST)


@pytest.mark.parametrize("name", APPLICATIONS)
def test_session_user_is_read_from_the_application(app: Callable[[Answer], Sites], name: str) -> None:
    known: dict[str, Any] = dict.fromkeys(("username", "login", "user_id"), "anna")
    known["data"] = {"display_name": "oidc-anna"}
    page = Said('<input id="username" name="name" value="anna">')
    at = app(lambda asked: page if "settings" in asked.url else Said(json.dumps(known)))
    assert APPLICATIONS[name].api.session(LoginSession(at, at.roots), HOST) == "anna"


@pytest.mark.parametrize("name", APPLICATIONS)
def test_an_accepted_forged_callback_is_returned_as_signed_in(
    app: Callable[[Answer], Sites], name: str
) -> None:
    known: dict[str, Any] = dict.fromkeys(("username", "login", "user_id"), "anna")
    known |= {"data": {"display_name": "oidc-anna"}, "auth": {"client_token": "t"}, "access_token": "t"}
    page, document = Said('<input id="username" name="name" value="anna">'), Said(json.dumps(known))
    back = document if name == "vault" else Said("", 302, f"https://{HOST}/?loginToken=t")

    def answer(asked: Asked) -> Said | None:
        if "callback" in asked.url:
            return back
        return page if "settings" in asked.url else document

    at = app(answer)
    assert APPLICATIONS[name].api.finish(LoginSession(at, at.roots), BACK) == SignedIn("anna")
