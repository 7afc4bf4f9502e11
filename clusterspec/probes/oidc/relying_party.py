"""Shared types and response parsers for testing SSO logins at relying parties.

A relying party is an application, such as Gitea or Vault, that signs users in through an OIDC provider.
"""

from __future__ import annotations

from dataclasses import dataclass, field
from http import HTTPStatus
from typing import Protocol, cast
from urllib.parse import parse_qs, urlsplit
lazy from collections.abc import Mapping

from clusterspec.core.jsonobjects import get_mapping, require_object_list
from clusterspec.core.text import encode_base64
from clusterspec.probes.oidc.walk import Page, host_of, strip_query
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.web.bodies import parse_json
lazy from clusterspec.core.jsonobjects import JsonObject
lazy from clusterspec.probes.oidc.tokens import Revealed
lazy from clusterspec.probes.outcomes import NetworkFailure
lazy from clusterspec.probes.vantage import Vantage

OK, NOT_FOUND = 200, 404
UNAUTHORIZED = frozenset({401, 403})
REASON_STATE, REASON_CODE, REASON_AUDIENCE = "state", "code", "audience"
"""Why a relying party refuses a callback."""


class Party(Protocol):
    """A relying party's settings from the inventory."""

    @property
    def client_id(self) -> str:
        """The client ID at the identity provider."""
        ...

    @property
    def login_start(self) -> str:
        """The URL that starts a login."""
        ...

    @property
    def redirect_uri(self) -> str:
        """Where the identity provider redirects users after they signed in."""
        ...

    @property
    def role(self) -> str | None:
        """The role that Vault is given at the start of a login."""
        ...


@dataclass(frozen=True, slots=True)
class Access:
    """An administrator's credential. `name` is the username, or "" if `secret` is a token."""

    name: str
    secret: Revealed


@dataclass(frozen=True, slots=True)
class Start:
    """The authorization request with which an application starts a login (OpenID Connect Core 3.1.2.1).

    Attributes:
        location: The full URL. It is never printed, because it contains the state.
        host: The provider's host, where users enter their password.
        challenge_method: The PKCE challenge method (RFC 7636 4.3), or "" without PKCE.

    """

    location: str = field(repr=False, compare=False)
    host: str
    client_id: str
    redirect_uri: str
    scopes: tuple[str, ...]
    response_type: str
    state: str = field(repr=False, compare=False)
    nonce: str = field(repr=False, compare=False)
    challenge_method: str = ""

    def __str__(self) -> str:
        included = " and ".join(
            name for name, value in (("state", self.state), ("nonce", self.nonce)) if value
        )
        return (
            f"to {strip_query(self.location)}: client_id={self.client_id} redirect_uri={self.redirect_uri}"
            f" response_type={self.response_type} scope={' '.join(self.scopes)}, {included or 'no state'}"
            f"{f', PKCE {self.challenge_method}' if self.challenge_method else ''}"
        )


@dataclass(frozen=True, slots=True)
class Account:
    """A user account at a relying party. `source` is the application's name for the login method that created it."""

    username: str
    email: str
    administrator: bool
    source: str = ""

    def __str__(self) -> str:
        return (
            f"{self.username} <{self.email}>{', an administrator' if self.administrator else ''}"
            f"{f', by {self.source}' if self.source else ''}"
        )


@dataclass(frozen=True, slots=True)
class SignedIn:
    """The relying party has a session for the user with the username `name`."""

    name: str

    def __str__(self) -> str:
        return f"signed in as {self.name}"


@dataclass(frozen=True, slots=True)
class Refusal:
    """The relying party rejected an OIDC callback.

    Attributes:
        message: The relying party's error message.
        session: The username, if a session exists despite the rejection.
        why: The value that was rejected: `REASON_STATE`, `REASON_CODE` or `REASON_AUDIENCE`. It is "" if the error
            could have another cause, such as the network or the client secret.
        retry_after: The seconds until a rate limit allows another login, or 0 for any other rejection.

    """

    status: int
    message: str
    session: str = ""
    why: str = ""
    retry_after: float = 0.0

    def __str__(self) -> str:
        session = f"but has a session of {self.session}" if self.session else "no session"
        return f"refused with HTTP {self.status}: {self.message or 'no message'} ({session})"


def parse_login_start(page: Page | NetworkFailure) -> Start | Page | NetworkFailure:
    """Return the authorization request that a page redirects to; otherwise the page itself."""
    if isinstance(page, Page) and page.location and "client_id" in parse_qs(urlsplit(page.location).query):
        return parse_authorization_request(page.location)
    return page


def parse_authorization_request(location: str) -> Start:
    """Parse an authorization request; a missing parameter is ""."""
    query = parse_qs(urlsplit(location).query)

    def get_param(name: str) -> str:
        return query.get(name, [""])[0]

    return Start(
        location,
        host_of(location),
        get_param("client_id"),
        get_param("redirect_uri"),
        tuple(get_param("scope").split()),
        get_param("response_type"),
        get_param("state"),
        get_param("nonce"),
        get_param("code_challenge_method"),
    )


def build_response_error(what: str, vantage: Vantage, response: object) -> CannotObserve:
    """Return the exception for an unexpected response."""
    return CannotObserve(what, vantage.name, str(response))


def build_admin_error(what: str, vantage: Vantage, response: object) -> CannotObserve:
    """Return the exception for an unexpected response to an administrator's request, explaining a 401."""
    if getattr(response, "status", None) != HTTPStatus.UNAUTHORIZED:
        return build_response_error(what, vantage, response)
    cause = (
        "the administrator's credential is refused (401). An application keeps its password when the Secret is "
        "regenerated: reset the password in the application, or set an access token in the inventory (Gitea)"
    )
    return CannotObserve(what, vantage.name, cause)


def basic_auth_header(access: Access) -> dict[str, str]:
    """Return the header for HTTP Basic authentication (RFC 7617)."""
    credentials = f"{access.name}:{access.secret.reveal()}"
    return {"Authorization": f"Basic {encode_base64(credentials)}"}


def match_reason(message: str, reasons_by_text: Mapping[str, str]) -> str:
    """Return the reason whose error text (lower case) is in the message; "" if there is none."""
    return next((cause for word, cause in reasons_by_text.items() if word in message.lower()), "")


def parse_username(
    page: Page | NetworkFailure, key: str, vantage: Vantage, *within: str
) -> str | NetworkFailure:
    """Return the username from a current-user API response; "" for HTTP 401 or 403.

    The username is at `key` under the JSON path `within`. Raises CannotObserve for other responses, such as a proxy's.
    """
    if not isinstance(page, Page):
        return page
    if page.json is not None and page.status in UNAUTHORIZED:
        return ""
    name = get_mapping(page.json or {}, *within).get(key)
    if page.status != OK or not name:
        raise build_response_error("the signed-in user", vantage, page)
    return str(name)


def parse_json_objects(page: Page | NetworkFailure, what: str, vantage: Vantage) -> list[JsonObject]:
    """Parse a response as a list of JSON objects. Raises CannotObserve for anything else."""
    try:
        return require_object_list(
            parse_json(page.text) if isinstance(page, Page) and page.status == OK else None
        )
    except ValueError:
        raise build_admin_error(what, vantage, page) from None


def get_string_list(item: JsonObject, key: str) -> list[str]:
    """Return a list of strings in a JSON object; empty if it is missing or null."""
    return [str(value) for value in cast("list[object]", item.get(key) or [])]


def extract_error_text(document: JsonObject | None) -> str:
    """Return the error messages in a JSON response."""
    document = document or {}
    listed = document.get("errors")
    if isinstance(listed, list):
        return "; ".join(_format_error(error) for error in cast("list[object]", listed))
    return " ".join(str(document[key]) for key in ("errcode", "error", "message") if document.get(key))


def _format_error(error: object) -> str:
    words = cast("JsonObject", error).values() if isinstance(error, dict) else [error]
    return " ".join(" ".join(str(word).split()) for word in words)
