"""Test the identity provider directly by acting as an application's OIDC client.

The helpers use the client ID and secret of the application (the relying party) to request authorization codes and
exchange them for tokens.
"""

from dataclasses import dataclass
from pathlib import Path

import pytest

from clusterspec.core.findings.blame import blaming
from clusterspec.core.findings.ref import Ref
from clusterspec.journeys.rules.shared import CODE_NOT_ISSUED, PROVIDER_ENDPOINT_FAILS
from clusterspec.journeys.shared.people import SsoUser
from clusterspec.journeys.shared.record import Recorder
from clusterspec.journeys.shared.relying_parties import SecretFile, WrongSecret
from clusterspec.journeys.wiring import CredentialFile, StopAsUnsupported
from clusterspec.probes.oidc import codes, discovery, tokens
from clusterspec.probes.oidc.codes import Request
from clusterspec.probes.oidc.discovery import Discovery
from clusterspec.probes.oidc.signin import Callback
from clusterspec.probes.oidc.tokens import Client, RefusedExchange, Revealed, Tokens, Verifier
from clusterspec.probes.oidc.walk import LoginSession, host_of
from clusterspec.probes.outcomes import NetworkFailure
from clusterspec.probes.vantage import Vantage
from clusterspec.probes.waiting import SYSTEM_CLOCK
from clusterspec.probes.web.http import Response
from clusterspec.target.inventory import Acme, Inventory, RelyingParty
from clusterspec.target.inventory.applications import get_unsupported_reason

TokenExchangeResult = Tokens | RefusedExchange | NetworkFailure


def provider_ref(issuer: str) -> Ref:
    """Return a reference to the identity provider with this issuer URL, for use in findings."""
    return Ref("IdentityProvider", "", host_of(issuer))


@dataclass(frozen=True, slots=True)
class AuthorizationGrant:
    """An authorization code, in the provider's redirect (`callback`). `at` is its issue time on `SYSTEM_CLOCK`."""

    request: Request
    callback: Callback
    at: float


@dataclass(frozen=True, slots=True)
class OidcClient:
    """Sends requests to the identity provider on behalf of one OIDC client.

    Attributes:
        kind: The identity provider product, such as "keycloak".
        planned: The application's settings in the inventory.
        described: The provider's OIDC discovery document.
        seen: The function that records observations for the report.

    """

    kind: str
    planned: RelyingParty
    client: Client
    described: Discovery
    internet: Vantage
    roots: Path | None
    seen: Recorder

    @property
    def ref(self) -> Ref:
        """A reference to the OIDC client, for use in findings."""
        return Ref("Client", "", self.client.client_id)

    @property
    def provider(self) -> Ref:
        """A reference to the identity provider, for use in findings."""
        return provider_ref(self.described.asked)

    def code(self, person: SsoUser, verifier: Verifier | None = None) -> AuthorizationGrant:
        """Sign a user in and return the authorization code. `verifier` is an optional PKCE code verifier."""
        request = codes.build_authorization_request(
            self.described.url("authorization_endpoint"),
            self.client.client_id,
            self.client.redirect_uri,
            self.planned.scopes,
            verifier=verifier,
        )
        visitor = LoginSession(self.internet, self.roots)
        outcome = codes.sign_in(visitor, self.kind, request.url, person.username, person.password)
        self.seen("the provider's answer", outcome, self.internet)
        with blaming(CODE_NOT_ISSUED, self.ref):
            assert isinstance(outcome, Callback), (
                f"the identity provider does not redirect back to the application: {outcome}"
            )
        return AuthorizationGrant(request, outcome, SYSTEM_CLOCK.now())

    def exchange(self, callback: Callback, verifier: Verifier | None = None) -> TokenExchangeResult:
        """Exchange a code at the token endpoint."""
        endpoint, roots = self.described.url("token_endpoint"), self.roots
        return tokens.redeem_code(
            self.internet, endpoint, self.client, callback.code, roots, verifier=verifier
        )


class GetOidcClient:
    """Builds an `OidcClient` for an application, using the secret in the inventory's `[credentials.<name>-client]`."""

    def __init__(
        self,
        inventory: Inventory,
        internet: Vantage,
        acme: Acme,
        credential: CredentialFile,
        unsupported: StopAsUnsupported,
        record: Recorder,
    ) -> None:
        self._inventory, self._internet, self._roots = inventory, internet, acme.chosen.roots
        self._credential, self._unsupported, self._record = credential, unsupported, record

    def __call__(self, name: str) -> OidcClient:
        """Return the client for a relying party such as "Gitea". Without its secret, the scenario is unsupported."""
        if reason := get_unsupported_reason(name, self._inventory, "client"):
            self._unsupported(reason)
        return self._build_client(name.lower(), SecretFile(self._credential(f"{name.lower()}-client")))

    def with_wrong_secret(self, name: str) -> OidcClient:
        """Return a client with this relying party's ID and a wrong secret."""
        return self._build_client(name.lower(), WrongSecret())

    def _build_client(self, slug: str, secret: Revealed) -> OidcClient:
        party = self._inventory.relying_parties[slug]
        client = Client(party.client_id, secret, party.redirect_uri)
        document = self.describe(party)
        with blaming(
            PROVIDER_ENDPOINT_FAILS, provider_ref(self._inventory.identity.issuer_of(party.client_id))
        ):
            assert isinstance(document, Discovery), (
                f"the OIDC discovery document could not be read: {document}"
            )
        kind = self._inventory.identity.kind
        return OidcClient(kind, party, client, document, self._internet, self._roots, self._record)

    def describe(self, planned: RelyingParty) -> Discovery | Response | NetworkFailure:
        """Request the discovery document of a relying party's issuer."""
        issuer = self._inventory.identity.issuer_of(planned.client_id)
        document = discovery.discover(self._internet, issuer, self._roots)
        return self._record(f"the discovery document for {planned.client_id}", document, self._internet)


@pytest.fixture
def as_client(
    inventory: Inventory,
    internet: Vantage,
    acme: Acme,
    credential: CredentialFile,
    unsupported: StopAsUnsupported,
    record: Recorder,
) -> GetOidcClient:
    """Return a factory for OIDC clients. For example, `as_client("Gitea")` acts as Gitea's client."""
    return GetOidcClient(inventory, internet, acme, credential, unsupported, record)
