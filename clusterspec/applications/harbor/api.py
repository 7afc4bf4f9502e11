"""Harbor's OIDC endpoints (`/c/oidc/`) and its API v2.0. Based on its source code; the lab does not run Harbor.

A rejected callback returns JSON: {"errors": [{"code": ..., "message": ...}]}.

This module implements `application.Api`, which the SSO scenarios use to test logins without a browser. In its
functions, `walker` is an HTTP client with a cookie jar, `party` holds the OIDC client settings from the inventory,
and `vantage` is the machine from which requests are sent. `access` is the credential of an administrator, and `roots`
is a PEM file of trusted CAs (None for the system trust store).
"""

from __future__ import annotations

from typing import TYPE_CHECKING
from urllib.parse import urlencode, urlsplit

from clusterspec.probes.oidc.relying_party import (
    CODE,
    STATE,
    Access,
    Account,
    Party,
    Refusal,
    SignedIn,
    Start,
    basic,
    build_response_error,
    errors,
    objects_of,
    parse_login_start,
    parse_username,
    reason,
)
from clusterspec.probes.oidc.walk import Page, Walker, host_of
from clusterspec.probes.outcomes import NetworkFailure

if TYPE_CHECKING:
    from collections.abc import Mapping
    from pathlib import Path

    from clusterspec.applications.application import Administration
    from clusterspec.probes.vantage import Vantage

_API = "/api/v2.0"
ERRORS: Mapping[str, str] = {"state mismatch": STATE, "invalid_grant": CODE}
ONBOARDING_REQUIRED = (
    "Harbor asks the new user to choose a username instead of creating the account, "
    "because automatic onboarding (`oidc_auto_onboard`) is off"
)


def is_onboarding_url(url: str) -> bool:
    """Return whether this is the page to which Harbor sends a new user without automatic onboarding."""
    return urlsplit(url).path == "/oidc-onboard"


def begin(walker: Walker, party: Party) -> Start | Page | NetworkFailure:
    """Start an OIDC login, and return the authorization request."""
    return parse_login_start(walker.get(party.login_start))


def finish(walker: Walker, url: str) -> SignedIn | Refusal | NetworkFailure:
    """Complete the login at the callback URL."""
    response = walker.get(url)
    if isinstance(response, NetworkFailure):
        return response
    user = session(walker, host_of(url))
    if isinstance(user, NetworkFailure):
        return user
    if response.location and user:
        return SignedIn(user)
    message = ONBOARDING_REQUIRED if is_onboarding_url(response.location) else errors(response.json)
    return Refusal(response.status, message, user, reason(message, ERRORS))


def session(walker: Walker, host: str) -> str | NetworkFailure:
    """Return the signed-in user, or "" if there is no session."""
    return parse_username(walker.get(f"https://{host}{_API}/users/current"), "username", walker.vantage)


def _build_user_query(username: str) -> str:
    """Return the path for an exact username query. The search endpoint would return ten substring matches."""
    return f"{_API}/users?{urlencode({'q': f'username={username}'})}"


def account(
    vantage: Vantage, host: str, username: str, access: Access | None, roots: Path | None
) -> Account | None:
    """Return an account, or None. The record omits permissions granted through an identity provider group."""
    subject = f"the account {username} of Harbor"
    if access is None:
        raise build_response_error(subject, vantage, "administrator credentials are required")
    page = Walker(vantage, roots).get(f"https://{host}{_build_user_query(username)}", basic(access))
    for user in objects_of(page, subject, vantage):
        if user.get("username") == username:
            return Account(
                str(user["username"]),
                str(user.get("email", "")),
                bool(user.get("sysadmin_flag")),
                str(user.get("comment") or ""),
            )
    return None


def remove(administration: Administration, username: str) -> None:
    """Remove an account if it exists."""
    headers = basic(administration.access)
    shape = [{"username": str, "user_id": int}]
    _, users = administration.call("GET", _build_user_query(username), headers=headers, shape=shape)
    for user in users:
        if user["username"] == username:
            administration.call("DELETE", f"{_API}/users/{user['user_id']}", headers=headers)
