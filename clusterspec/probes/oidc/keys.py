"""A provider's signing keys (RFC 7517), and the verification of a token's signature."""

from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Any, cast
lazy from pathlib import Path

from joserfc import jws
from joserfc.errors import JoseError
from joserfc.jwk import KeySet
from joserfc.util import urlsafe_b64decode

from clusterspec.core.jsonobjects import JsonObject, get_list, parse_json_object
from clusterspec.probes.outcomes import NetworkFailure
from clusterspec.probes.web import http
from clusterspec.probes.web.bodies import read_json_object
from clusterspec.probes.web.http import Response
lazy from clusterspec.probes.vantage import Vantage

_OK = 200
ASYMMETRIC_ALGORITHMS = (
    "RS256",
    "RS384",
    "RS512",
    "PS256",
    "PS384",
    "PS512",
    "ES256",
    "ES384",
    "ES512",
    "EdDSA",
)
"""Algorithms whose verification key cannot create a signature."""


@dataclass(frozen=True, slots=True)
class Key:
    """A public JWK: its key ID (`kid`), key type (`kty`), algorithm (`alg`) and `use` ("sig", "enc" or "")."""

    kid: str
    kty: str
    alg: str
    use: str

    def __str__(self) -> str:
        return f"{self.kid} ({self.kty}{f' for {self.alg}' if self.alg else ''})"


@dataclass(frozen=True, slots=True)
class Keys:
    """The key set that a provider publishes. `found` holds the parsed keys, and `document` the raw JWKS."""

    found: tuple[Key, ...]
    document: JsonObject = field(repr=False, compare=False)

    @property
    def signing(self) -> tuple[Key, ...]:
        """The keys for signatures."""
        return tuple(key for key in self.found if key.use in {"", "sig"})

    def __str__(self) -> str:
        return ", ".join(map(str, self.found)) or "no key at all"


@dataclass(frozen=True, slots=True)
class Signed:
    """A parsed JWT and the result of verifying its signature.

    Only the names of the `claims` are ever printed. `why_not` is the verification error, or "" for a valid signature.
    """

    alg: str
    kid: str
    claims: Mapping[str, Any] = field(repr=False, compare=False)
    why_not: str = ""

    @property
    def verified(self) -> bool:
        """Whether one of the provider's keys signed it."""
        return not self.why_not

    def __str__(self) -> str:
        trust = f"not verified: {self.why_not}" if self.why_not else "verified"
        signer = f"signed with {self.alg or 'nothing'} by {self.kid or 'no named key'}"
        return f"{signer}, {trust}; claims {', '.join(sorted(self.claims))}"


def fetch_signing_keys(
    vantage: Vantage, jwks_uri: str, roots: Path | None, *, timeout: float = 10.0
) -> Keys | Response | NetworkFailure:
    """Fetch the key set; return the raw response if it is not one."""
    response = http.get(vantage, jwks_uri, verify=roots, timeout=timeout)
    if isinstance(response, NetworkFailure):
        return response
    document = read_json_object(response) if response.status == _OK else None
    if document is None or "keys" not in document:
        return response
    public_keys = tuple(
        Key(*(str(jwk.get(name) or "") for name in ("kid", "kty", "alg", "use")))
        for jwk in get_list(document, "keys")
    )
    return Keys(public_keys, document)


def verify(token: str, published: Keys) -> Signed:
    """Verify a token's signature against the published keys; only asymmetric algorithms are accepted."""
    header, claims = (_decode_segment(segment) for segment in (*token.split("."), "", "")[:2])
    signed = Signed(str(header.get("alg") or ""), str(header.get("kid") or ""), claims)
    try:
        jws.deserialize_compact(token, _key_set(published), algorithms=list(ASYMMETRIC_ALGORITHMS))
    except (JoseError, ValueError, TypeError) as error:
        return Signed(signed.alg, signed.kid, signed.claims, f"{type(error).__name__}: {error}")
    return signed


def _key_set(published: Keys) -> KeySet:
    signing = [jwk for jwk in get_list(published.document, "keys") if jwk.get("use") in {None, "sig"}]
    return KeySet.import_key_set(cast("Any", {"keys": signing}))


def _decode_segment(segment: str) -> JsonObject:
    try:
        return parse_json_object(urlsafe_b64decode(segment.encode())) or {}
    except ValueError:
        return {}
