"""Find an OIDC provider's discovery document from a website's login, and check the document and its signing keys."""

from collections.abc import Iterator
from contextlib import suppress
from dataclasses import dataclass, replace
from http import HTTPStatus
from typing import Any, cast
from urllib.parse import quote, urlsplit

from joserfc import jwk
from joserfc.errors import JoseError

from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.core.findings.rule import Rule
from clusterspec.core.jsonobjects import JsonObject, get_list
from clusterspec.probes.oidc import discovery, keys, offers
from clusterspec.probes.oidc.discovery import Discovery
from clusterspec.probes.oidc.entrances import Entrance, Stranger, is_cluster_internal
from clusterspec.probes.oidc.keys import Keys
from clusterspec.probes.oidc.walk import host_of
from clusterspec.probes.outcomes import NetworkFailure
from clusterspec.probes.web.http import Response

DISCOVERY_NOT_SERVED = Rule(
    "DiscoveryNotServed",
    summary="The OIDC issuer in the inventory serves no discovery document.",
    remediation="",
    failing="The realm has been renamed.",
    harmless="The issuer URL has a trailing slash.",
)
DISCOVERY_INCOMPLETE = Rule(
    "DiscoveryIncomplete",
    summary="An OIDC discovery document lacks a field that clients need.",
    remediation="",
    failing="The document has no `jwks_uri`.",
    harmless="The document has no `end_session_endpoint`.",
)
PROVIDER_ADDRESS_INTERNAL = Rule(
    "ProviderAddressInternal",
    summary="An identity provider sends browsers to an address that is not public HTTPS.",
    remediation="Set the identity provider's base URL to its public HTTPS address.",
    failing="The provider's authorization endpoint uses a cluster-internal Service hostname.",
    harmless="Only the provider's `jwks_uri` uses a cluster-internal Service hostname.",
)
ISSUER_DIFFERS = Rule(
    "IssuerDiffers",
    summary="An identity provider's issuer URL differs from the inventory.",
    remediation="",
    failing="The issuer URL still has the provider's previous hostname.",
    harmless="The URLs differ only in a trailing slash.",
)
SECRET_KEY_PUBLISHED = Rule(
    "SecretKeyPublished",
    summary="An identity provider exposes a secret signing key, so anyone can forge tokens.",
    remediation="Replace the key.",
    failing="The provider's key set includes the private key parameter `d`.",
    harmless="The provider's key set has public keys and their certificates.",
)
KEYS_NOT_SERVED = Rule(
    "KeysNotServed",
    summary="An identity provider publishes no key for verifying its tokens.",
    remediation="",
    failing="The provider signs with RS256, and its key set is empty.",
    harmless="The provider signs only with HS256, which needs no published key.",
)


CLIENT_ID_PLACEHOLDER = "{client}"
"""The placeholder for the client ID in an issuer URL."""
_PER_CLIENT_PATHS = ("/application/o/{client}/", "/oauth2/openid/{client}")
"""The issuer paths of authentik and Kanidm, which are not a prefix of their authorization endpoints."""
_SECRET_MEMBERS = frozenset({"d", "k"})
"""JWK members that hold private or symmetric key material (RFC 7518, 6)."""


@dataclass(frozen=True, slots=True)
class Provider:
    """The responses of an OIDC issuer.

    Attributes:
        vantage: The name of the machine or network from which the requests were sent.
        document: The discovery document, or the response or failure that came instead.
        named: Whether the issuer is configured in the inventory, rather than discovered.
        keys: The response from `jwks_uri`, or None if it was not requested.

    """

    issuer: str
    vantage: str
    document: Discovery | Response | NetworkFailure
    named: bool = False
    keys: Keys | Response | NetworkFailure | None = None

    @property
    def object(self) -> Ref:
        """The provider as findings name it."""
        return Ref("IdentityProvider", "", host_of(self.issuer))

    @property
    def outage(self) -> str:
        """The failing URL and its error; "" if the provider works."""
        if _is_outage(self.document):
            return f"{discovery.document_url(self.issuer)}: {self.document}"
        if isinstance(self.document, Discovery) and _is_outage(self.keys):
            return f"{self.document.url('jwks_uri')}: {self.keys}"
        return ""

    def serves(self, entrance: Entrance) -> bool:
        """Whether the discovery document lists a login's endpoint or, for a portal, has the same host."""
        if not isinstance(self.document, Discovery) or entrance.request is None:
            return entrance.provider == host_of(self.issuer)
        # Match by path, so that a provider that advertises a wrong hostname is still recognised.
        endpoint = self.document.url("authorization_endpoint")
        same_path = offers.path_of(endpoint).rstrip("/") == offers.path_of(entrance.login).rstrip("/")
        return same_path and entrance.provider in {host_of(self.issuer), _host(endpoint)}

    def __str__(self) -> str:
        return f"{self.document}; its keys: {'not requested' if self.keys is None else self.keys}"


def substitute_client_id(issuer: str, client_id: str) -> str:
    """Return an issuer with the client ID in place of `CLIENT_ID_PLACEHOLDER`."""
    return issuer.replace(CLIENT_ID_PLACEHOLDER, quote(client_id, safe=""))


def list_parent_urls(url: str) -> list[str]:
    """Return a URL and each shorter one, down to its origin."""
    parsed = urlsplit(url)
    names = [name for name in parsed.path.partition("/.well-known/")[0].split("/") if name]
    origin = f"{parsed.scheme}://{parsed.netloc}"
    return ["/".join((origin, *names[:length])) for length in range(len(names), -1, -1)]


def fetch_configured_provider(stranger: Stranger, issuer: str) -> Provider:
    """Request the document of an issuer that the inventory names, and its keys."""
    return _fetch_keys(stranger, replace(fetch_provider(stranger, issuer), named=True))


def fetch_provider(stranger: Stranger, issuer: str) -> Provider:
    """Request the document of an issuer."""
    response = discovery.discover(stranger.vantage, issuer, stranger.roots, timeout=stranger.timeout)
    return Provider(issuer, stranger.vantage.name, response)


def find_provider(stranger: Stranger, entrance: Entrance, likely: str = "") -> Provider | None:
    """Return the provider to which a login leads, with its keys, or None if no usual URL has a discovery document.

    `likely` is an issuer URL to try first. If the provider is down, the search stops and returns that result.
    """
    for issuer in _list_candidate_issuers(entrance, likely):
        provider = fetch_provider(stranger, issuer)
        response = provider.document
        if isinstance(response, Discovery) and response.issuer and provider.serves(entrance):
            return _fetch_keys(stranger, provider)
        # Some providers return HTTP 500 for unknown paths.
        if _is_outage(response) and getattr(response, "status", 0) != HTTPStatus.INTERNAL_SERVER_ERROR:
            return provider
    return None


def document_findings(provider: Provider) -> Iterator[Finding]:
    """Yield findings that make a discovery document unusable for clients or browsers."""
    document, evidence = provider.document, (discovery.document_url(provider.issuer),)
    if not isinstance(document, Discovery):
        message = f"the provider serves no discovery document for the inventory's issuer: {document}"
        yield Finding.of(DISCOVERY_NOT_SERVED, provider.object, message, *evidence)
        return
    if document.missing:
        message = f"its discovery document lacks {', '.join(document.missing)}"
        yield Finding.of(DISCOVERY_INCOMPLETE, provider.object, message, *evidence)
    endpoint = document.url("authorization_endpoint")
    if endpoint and (not endpoint.startswith("https://") or is_cluster_internal(_host(endpoint))):
        message = f"the provider sends browsers to {endpoint!r}, which is not a public HTTPS address"
        yield Finding.of(PROVIDER_ADDRESS_INTERNAL, provider.object, message, *evidence)
    # The document of a discovered issuer may be a copy, or be shared by many issuers.
    elif provider.named and document.issuer.rstrip("/") != provider.issuer.rstrip("/"):
        message = f"the provider's issuer is {document.issuer!r}; the inventory expects {provider.issuer!r}"
        yield Finding.of(ISSUER_DIFFERS, provider.object, message, *evidence)


def key_findings(provider: Provider) -> Iterator[Finding]:
    """Yield a finding if no client can verify the provider's tokens, or if anybody can sign them."""
    document = provider.document
    if not isinstance(document, Discovery) or provider.keys is None:
        return
    evidence = (document.url("jwks_uri"),)
    published = get_list(provider.keys.document, "keys") if isinstance(provider.keys, Keys) else []
    # With HMAC, a client verifies a token by its own secret.
    algorithms = document.listed("id_token_signing_alg_values_supported")
    needs_key = any(algorithm != "none" and not algorithm.startswith("HS") for algorithm in algorithms)
    if any(not _SECRET_MEMBERS.isdisjoint(key) for key in published):
        message = "the provider publishes a secret key, with which anybody can sign a token"
        yield Finding.of(SECRET_KEY_PUBLISHED, provider.object, message, *evidence)
    elif needs_key and not any(map(_is_verification_key, published)):
        message = f"the provider serves no key for verifying its tokens: {provider.keys}"
        yield Finding.of(KEYS_NOT_SERVED, provider.object, message, *evidence)


def _list_candidate_issuers(entrance: Entrance, likely: str) -> list[str]:
    parent_urls, request = list_parent_urls(entrance.login), entrance.request
    if request is None:
        return parent_urls[-1:]
    # A client ID may be random while its issuer is named after the website.
    names = (request.client_id, entrance.host.partition(".")[0])
    patterns = [f"{parent_urls[-1]}{path}" for path in _PER_CLIENT_PATHS]
    first = [substitute_client_id(likely, request.client_id)] if host_of(likely) == entrance.provider else []
    client_issuers = (substitute_client_id(pattern, name) for name in names for pattern in patterns)
    return list(dict.fromkeys((*first, *parent_urls[1:], *client_issuers)))


def _fetch_keys(visitor: Stranger, provider: Provider) -> Provider:
    """Fetch the provider's keys, unless their URL is cluster-internal."""
    uri = provider.document.url("jwks_uri") if isinstance(provider.document, Discovery) else ""
    if not uri.startswith(("https://", "http://")) or is_cluster_internal(_host(uri)):
        return provider
    return replace(
        provider,
        keys=keys.fetch_signing_keys(visitor.vantage, uri, visitor.roots, timeout=visitor.timeout),
    )


def _is_outage(response: object) -> bool:
    failed = isinstance(response, Response) and response.status >= HTTPStatus.INTERNAL_SERVER_ERROR
    return failed or isinstance(response, NetworkFailure)


def _is_verification_key(key: JsonObject) -> bool:
    members = {name: key[name] for name in ("kty", "n", "e", "crv", "x", "y") if name in key}
    with suppress(JoseError, ValueError, TypeError, KeyError):
        jwk.import_key(cast("Any", members))
        return key.get("use") in {None, "", "sig"}
    return False


def _host(url: str) -> str:
    with suppress(ValueError):
        return host_of(url)
    return ""
