"""Fetch and read an OIDC provider's discovery document (OpenID Connect Discovery 1.0)."""

from dataclasses import dataclass, field
from typing import cast
lazy from collections.abc import Mapping
lazy from pathlib import Path

from clusterspec.core.jsonobjects import JsonObject
from clusterspec.probes.outcomes import NetworkFailure
from clusterspec.probes.web import http
from clusterspec.probes.web.bodies import read_json_object
from clusterspec.probes.web.http import Response
lazy from clusterspec.probes.vantage import Vantage

REQUIRED_FIELDS = (
    "issuer",
    "authorization_endpoint",
    "token_endpoint",
    "jwks_uri",
    "response_types_supported",
    "subject_types_supported",
    "id_token_signing_alg_values_supported",
)
"""The REQUIRED metadata of section 3 (the token endpoint unless only the implicit flow is used)."""
ENDPOINTS = (
    "authorization_endpoint",
    "token_endpoint",
    "userinfo_endpoint",
    "jwks_uri",
    "end_session_endpoint",
)
"""The URLs that users and applications open."""
_OK = 200


@dataclass(frozen=True, slots=True)
class Discovery:
    """A discovery document. `asked` is the issuer URL whose document was requested."""

    asked: str
    document: JsonObject = field(repr=False)

    @property
    def issuer(self) -> str:
        """The issuer named in the document."""
        return str(self.document.get("issuer", ""))

    @property
    def missing(self) -> tuple[str, ...]:
        """The required metadata that the document lacks."""
        return tuple(name for name in REQUIRED_FIELDS if not self.document.get(name))

    @property
    def endpoints(self) -> Mapping[str, str]:
        """The endpoint URLs by name."""
        return {name: str(self.document[name]) for name in ENDPOINTS if self.document.get(name)}

    def url(self, name: str) -> str:
        """Return a URL; "" if it is missing."""
        return str(self.document.get(name, ""))

    def listed(self, name: str) -> tuple[str, ...]:
        """Return a list of supported values; empty if it is missing."""
        return tuple(str(value) for value in cast("list[object]", self.document.get(name) or []))

    def __str__(self) -> str:
        lacks = f"; it lacks {', '.join(self.missing)}" if self.missing else ""
        algorithms = ", ".join(self.listed("id_token_signing_alg_values_supported"))
        return f"the issuer {self.issuer or '(none)'}, ID tokens signed with {algorithms}{lacks}"


def document_url(issuer: str) -> str:
    """Return the URL of an issuer's document (section 4.1)."""
    return f"{issuer.rstrip('/')}/.well-known/openid-configuration"


def discover(
    vantage: Vantage, issuer: str, roots: Path | None, *, timeout: float = 10.0
) -> Discovery | Response | NetworkFailure:
    """Fetch an issuer's discovery document; return the raw response if it is not one."""
    response = http.get(vantage, document_url(issuer), verify=roots, timeout=timeout)
    if isinstance(response, NetworkFailure):
        return response
    document = read_json_object(response) if response.status == _OK else None
    return response if document is None else Discovery(issuer, document)
