"""Steps that check the identity provider's OIDC discovery documents, signing keys and ID tokens."""

from collections.abc import Mapping
from dataclasses import dataclass
from datetime import UTC, datetime
from urllib.parse import urlsplit

from pytest_bdd import parsers, scenarios, then, when

from clusterspec.core.findings.blame import blaming
from clusterspec.core.findings.ref import Ref
from clusterspec.journeys.messages import describe_mismatch, format_value
from clusterspec.journeys.rules.identity import (
    CODE_EXCHANGE_DIFFERS,
    DISCOVERY_UNUSABLE,
    SIGNING_KEYS_UNUSABLE,
    TOKEN_CLAIMS_DIFFER,
    TOKEN_TIMES_WRONG,
)
from clusterspec.journeys.rules.shared import NONE_EXISTS, PROVIDER_ENDPOINT_FAILS, UNEXPECTED_CERTIFICATE
from clusterspec.journeys.shared.certificates import PORT, is_verified
from clusterspec.journeys.shared.people import SsoUser
from clusterspec.journeys.shared.provider import AuthorizationGrant, GetOidcClient, OidcClient
from clusterspec.journeys.shared.record import Recorder
from clusterspec.journeys.subjects import first_name_ref
from clusterspec.probes.oidc import keys, tokens
from clusterspec.probes.oidc.discovery import Discovery
from clusterspec.probes.oidc.keys import Keys, Signed
from clusterspec.probes.oidc.tokens import Tokens
from clusterspec.probes.oidc.walk import host_of
from clusterspec.probes.outcomes import NetworkFailure
from clusterspec.probes.pki import tls
from clusterspec.probes.vantage import Vantage
from clusterspec.probes.web.http import Response
from clusterspec.target.inventory import Acme, Inventory

scenarios("identity/identity_provider.feature")

SYMMETRIC_KEY_TYPES = frozenset({"oct"})
"""The type of keys that can both verify and create a signature (RFC 7518, section 6.1)."""
TIME_CLAIMS = ("iat", "nbf", "auth_time")
DiscoveryDocuments = Mapping[str, Discovery]


@dataclass(frozen=True, slots=True)
class SignedIn:
    """The result of exchanging a user's authorization code for tokens, at the Unix time `at`.

    `given` has the authorization request, and the callback that carried the code.
    """

    as_client: OidcClient
    given: AuthorizationGrant
    tokens: Tokens
    at: float

    @property
    def signed(self) -> Signed:
        """The ID token, verified by the published keys."""
        return keys.verify(self.tokens.id_token, self.published)

    @property
    def published(self) -> Keys:
        """The provider's published keys."""
        uri = self.as_client.described.url("jwks_uri")
        key_set = keys.fetch_signing_keys(self.as_client.internet, uri, self.as_client.roots)
        with blaming(PROVIDER_ENDPOINT_FAILS, self.as_client.provider):
            assert isinstance(key_set, Keys), f"the identity provider publishes no keys: {key_set}"
        return key_set


@when("the discovery document of every relying party's issuer is requested", target_fixture="described")
def documents_are_requested(as_client: GetOidcClient, inventory: Inventory) -> DiscoveryDocuments:
    responses = {name: as_client.describe(party) for name, party in inventory.relying_parties.items()}
    with blaming(
        NONE_EXISTS, Ref("Client", "", ""), "Add the applications to [relying_parties] in the inventory."
    ):
        assert responses, "the inventory lists no OIDC application in [relying_parties]"
    return _require_documents(responses, inventory)


def _require_documents(
    responses: Mapping[str, Discovery | Response | NetworkFailure], inventory: Inventory
) -> DiscoveryDocuments:
    documents = {name: answer for name, answer in responses.items() if isinstance(answer, Discovery)}
    issuers = (inventory.identity.issuer_of(party.client_id) for party in inventory.relying_parties.values())
    with blaming(PROVIDER_ENDPOINT_FAILS, first_name_ref("IdentityProvider", map(host_of, issuers))):
        failures = {name: str(answer) for name, answer in responses.items() if name not in documents}
        assert failures == {}, f"the OIDC discovery document could not be read: {format_value(failures)}"
    return documents


def _get_provider_ref(documents: DiscoveryDocuments) -> Ref:
    """Return a reference to the identity provider, which hosts the issuers of all relying parties."""
    return first_name_ref("IdentityProvider", (host_of(document.asked) for document in documents.values()))


@then("each document has the required metadata")
def documents_are_complete(described: DiscoveryDocuments) -> None:
    with blaming(DISCOVERY_UNUSABLE, _get_provider_ref(described)):
        missing = {name: document.missing for name, document in described.items() if document.missing}
        assert missing == {}, f"the discovery document lacks required fields: {format_value(missing)}"


@then("each document names the requested issuer")
def issuers_are_equal(described: DiscoveryDocuments) -> None:
    mismatches = {
        name: f"{document.issuer} (expected {document.asked})"
        for name, document in described.items()
        if document.issuer != document.asked
    }
    with blaming(DISCOVERY_UNUSABLE, _get_provider_ref(described)):
        assert mismatches == {}, f"the discovery document names the wrong issuer: {format_value(mismatches)}"


@then("each issuer supports authorization codes, and PKCE with S256")
def codes_are_supported(described: DiscoveryDocuments) -> None:
    supported = {
        name: (
            "code" in document.listed("response_types_supported"),
            "S256" in document.listed("code_challenge_methods_supported"),
        )
        for name, document in described.items()
    }
    with blaming(DISCOVERY_UNUSABLE, _get_provider_ref(described)):
        assert supported == dict.fromkeys(described, (True, True)), describe_mismatch(
            "support for authorization codes and for PKCE with S256",
            supported,
            dict.fromkeys(described, (True, True)),
        )


@then("every endpoint has an HTTPS URL on the issuer's host")
def endpoints_are_public(described: DiscoveryDocuments) -> None:
    foreign_endpoints = {
        f"{name}'s {endpoint}": url
        for name, document in described.items()
        for endpoint, url in document.endpoints.items()
        if urlsplit(url)[:2] != ("https", urlsplit(document.asked).netloc)
    }
    with blaming(DISCOVERY_UNUSABLE, _get_provider_ref(described)):
        assert foreign_endpoints == {}, (
            f"endpoints are not HTTPS URLs on the issuer's host: {format_value(foreign_endpoints)}"
        )


@then("the host has a certificate of the configured ACME environment")
def certificate_is_trusted(
    described: DiscoveryDocuments, internet: Vantage, acme: Acme, record: Recorder
) -> None:
    hosts = {urlsplit(document.asked).hostname or "" for document in described.values()}
    handshakes = {
        host: tls.handshake(internet, host, PORT, host, acme.chosen.roots) for host in sorted(hosts)
    }
    with blaming(
        UNEXPECTED_CERTIFICATE,
        first_name_ref("Host", (host for host in handshakes if not is_verified(handshakes[host]))),
    ):
        assert (
            untrusted := {
                host: str(handshake)
                for host, handshake in record("the certificate", handshakes, internet).items()
                if not is_verified(handshake)
            }
        ) == {}, f"the identity provider's certificate could not be verified: {format_value(untrusted)}"


@when(parsers.parse("the user's code for {name:S} is exchanged"), target_fixture="signed_in")
def code_is_exchanged(as_client: GetOidcClient, name: str, person: SsoUser, record: Recorder) -> SignedIn:
    client = as_client(name)
    grant = client.code(person)
    return _exchange_code(client, grant, record)


def _now() -> float:
    return datetime.now(UTC).timestamp()


def _exchange_code(client: OidcClient, grant: AuthorizationGrant, record: Recorder) -> SignedIn:
    exchanged = record("the exchange of the code", client.exchange(grant.callback), client.internet)
    with blaming(CODE_EXCHANGE_DIFFERS, client.ref):
        assert isinstance(exchanged, Tokens), (
            f"the authorization code could not be exchanged for tokens: {exchanged}"
        )
    return SignedIn(client, grant, exchanged, _now())


@then("the provider publishes signing keys, and none is symmetric")
def keys_are_published(signed_in: SignedIn, record: Recorder) -> None:
    published = record("the provider's keys", signed_in.published, signed_in.as_client.internet)
    with blaming(SIGNING_KEYS_UNUSABLE, signed_in.as_client.ref):
        assert published.signing, "the provider publishes no signing key"
        assert (
            symmetric_keys := [str(key) for key in published.found if key.kty in SYMMETRIC_KEY_TYPES]
        ) == [], f"the provider publishes symmetric keys: {format_value(symmetric_keys)}"


@then("the ID token has an RS256 signature from one of these keys")
def token_is_signed(signed_in: SignedIn, record: Recorder) -> None:
    signed = record("the ID token", signed_in.signed, signed_in.as_client.internet)
    with blaming(SIGNING_KEYS_UNUSABLE, signed_in.as_client.ref):
        assert (signed.alg, signed.why_not) == ("RS256", ""), (
            f"the ID token has no valid RS256 signature: {signed}"
        )
        assert signed.kid in {key.kid for key in signed_in.published.signing}, (
            f"the ID token's key ID is {format_value(signed.kid)}, which is not a published signing key"
        )


@then("the ID token has the right issuer, this client as its only audience, and the user as its subject")
def token_is_for_the_client(signed_in: SignedIn, person: SsoUser) -> None:
    claims, client = signed_in.signed.claims, signed_in.as_client
    audience = claims.get("aud") if isinstance(claims.get("aud"), list) else [claims.get("aud")]
    with blaming(TOKEN_CLAIMS_DIFFER, client.ref):
        assert (actual := (claims.get("iss"), audience, _check_userinfo(signed_in))) == (
            expected := (
                client.described.asked,
                [client.client.client_id],
                (True, person.email),
            )
        ), (
            "the ID token's issuer, audience, subject match with userinfo, and email are "
            f"{format_value(actual)}; expected {format_value(expected)}"
        )


def _check_userinfo(signed_in: SignedIn) -> tuple[bool, object]:
    """Return whether the ID token and userinfo have the same subject (OIDC Core 5.3.2), and the userinfo email."""
    client = signed_in.as_client
    info = tokens.fetch_userinfo(
        client.internet,
        client.described.url("userinfo_endpoint"),
        signed_in.tokens.access_token,
        client.roots,
    )
    with blaming(PROVIDER_ENDPOINT_FAILS, client.provider):
        assert isinstance(info, dict), f"the OIDC userinfo endpoint returned no claims: {info}"
    return bool(info.get("sub")) and info["sub"] == signed_in.signed.claims.get("sub"), info.get("email")


@then("the callback has the state of the request")
def state_is_unchanged(signed_in: SignedIn) -> None:
    # Compare outside the assertion, because pytest would print both secret values on failure.
    is_unchanged = signed_in.given.callback.state == signed_in.given.request.state
    with blaming(TOKEN_CLAIMS_DIFFER, signed_in.as_client.ref):
        assert is_unchanged, (
            "the OAuth state parameter in the callback differs from the value in the authorization request"
        )


@then("the ID token has the nonce of the request")
def nonce_is_unchanged(signed_in: SignedIn) -> None:
    is_unchanged = signed_in.signed.claims.get("nonce") == signed_in.given.request.nonce
    with blaming(TOKEN_CLAIMS_DIFFER, signed_in.as_client.ref):
        assert is_unchanged, "the ID token's nonce is missing or differs from the request's"


@then(parsers.parse("the ID token's issue time is at most {seconds:d} seconds off the workstation's clock"))
def issued_now(signed_in: SignedIn, seconds: int, record: Recorder) -> None:
    ahead = round(float(signed_in.signed.claims.get("iat", 0)) - signed_in.at, 1)
    record("how far the provider's clock is ahead, in seconds", ahead, signed_in.as_client.internet)
    with blaming(TOKEN_TIMES_WRONG, signed_in.as_client.provider):
        assert abs(ahead) <= seconds, (
            f"the ID token's issue time is {abs(ahead):g} s off this machine's clock; the limit is {seconds} s"
        )


@then("the ID token has not expired, and its iat, nbf and auth_time are not in the future")
def times_are_valid(signed_in: SignedIn) -> None:
    claims, now = signed_in.signed.claims, _now()
    with blaming(TOKEN_TIMES_WRONG, signed_in.as_client.provider):
        assert float(claims.get("exp", 0)) > now, "the ID token has expired"
        # Allow one second for rounding.
        assert (
            future_claims := [name for name in TIME_CLAIMS if float(claims.get(name, 0)) > now + 1]
        ) == [], f"ID token claims have a time in the future: {format_value(future_claims)}"
