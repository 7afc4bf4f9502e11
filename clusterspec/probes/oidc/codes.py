"""Obtain an OAuth authorization code by signing a user in at the identity provider (RFC 6749 4.1.1, 4.1.2).

`kind` selects the provider's product in `PROVIDERS`.
"""

import secrets
from dataclasses import dataclass, field
from urllib.parse import parse_qs, urlencode, urlsplit, urlunsplit
lazy from collections.abc import Iterable, Mapping

from clusterspec.probes.oidc import authentik, keycloak
from clusterspec.probes.oidc.signin import (
    REASON_CREDENTIALS,
    REASON_DISABLED,
    Callback,
    Denied,
    LoginPage,
    Pages,
)
from clusterspec.probes.oidc.walk import host_of
from clusterspec.probes.outcomes import NetworkFailure
lazy from clusterspec.probes.oidc.tokens import Revealed, Verifier
lazy from clusterspec.probes.oidc.walk import LoginSession

PROVIDERS: Mapping[str, Pages] = {"authentik": authentik, "keycloak": keycloak}
"""The login page handler for each supported provider, keyed by the inventory's `identity.kind`."""
REPORTED_AS: Mapping[tuple[str, str], str] = {("authentik", REASON_DISABLED): REASON_CREDENTIALS}
"""Maps (provider, real denial reason) to the reason that the provider shows in order to hide which accounts exist."""


@dataclass(frozen=True, slots=True)
class Request:
    """An authorization request of our own (OpenID Connect Core 3.1.2.1). State and nonce are random."""

    url: str = field(repr=False)
    state: str = field(repr=False)
    nonce: str = field(repr=False)


def build_authorization_request(
    authorization_endpoint: str,
    client_id: str,
    redirect_uri: str,
    scopes: Iterable[str] = ("openid",),
    *,
    verifier: Verifier | None = None,
) -> Request:
    """Return this client's request; with a PKCE verifier it has the S256 challenge (RFC 7636 4.3)."""
    state, nonce = secrets.token_urlsafe(24), secrets.token_urlsafe(24)
    query = {
        "client_id": client_id,
        "redirect_uri": redirect_uri,
        "response_type": "code",
        "scope": " ".join(scopes),
        "state": state,
        "nonce": nonce,
    }
    if verifier is not None:
        query |= {"code_challenge": verifier.challenge, "code_challenge_method": "S256"}
    separator = "&" if urlsplit(authorization_endpoint).query else "?"
    return Request(f"{authorization_endpoint}{separator}{urlencode(query)}", state, nonce)


def replace_query_params(url: str, **changed: str) -> str:
    """Return a URL with some parameters of its query changed."""
    parts = urlsplit(url)
    query = {name: values[0] for name, values in parse_qs(parts.query).items()} | changed
    return urlunsplit((parts.scheme, parts.netloc, parts.path, urlencode(query), parts.fragment))


def open_authorization(
    walker: LoginSession, kind: str, url: str
) -> LoginPage | Callback | Denied | NetworkFailure:
    """Open an authorization request; with a session at the provider it redirects back at once."""
    page = walker.follow(walker.get(url), lambda location: host_of(location) != host_of(url))
    if isinstance(page, NetworkFailure):
        return page
    if page.location:
        return Callback(page.location)
    is_login_page = PROVIDERS[kind].asks(walker, page)
    if isinstance(is_login_page, NetworkFailure):
        return is_login_page
    return LoginPage(page) if is_login_page else PROVIDERS[kind].refusal(page)


def sign_in(
    walker: LoginSession, kind: str, url: str, username: str, password: Revealed
) -> Callback | Denied | NetworkFailure:
    """Open an authorization request and sign in; the callback is returned, not followed.

    About 15 requests at most, each with the walker's timeout.
    """
    first = open_authorization(walker, kind, url)
    if not isinstance(first, LoginPage):
        return first
    page = PROVIDERS[kind].submit(walker, first.page, username, password.reveal())
    if isinstance(page, NetworkFailure | Denied):
        return page
    return Callback(page.location) if page.location else PROVIDERS[kind].refusal(page)
