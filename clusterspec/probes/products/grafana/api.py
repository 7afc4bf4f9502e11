"""Grafana's generic OAuth login and HTTP API. Based on Grafana's source code; the lab does not run Grafana.

Grafana rejects a callback by redirecting to its login page, which embeds the error in its frontend settings.

This module implements `application.LoginApi`.
"""

import re
from collections.abc import Mapping
from pathlib import Path
from typing import cast
from urllib.parse import quote, urlencode

from clusterspec.probes.oidc.pages import extract_text
from clusterspec.probes.oidc.relying_party import (
    NOT_FOUND,
    OK,
    REASON_CODE,
    REASON_STATE,
    Access,
    Account,
    Party,
    Refusal,
    SignedIn,
    Start,
    basic_auth_header,
    build_admin_error,
    build_response_error,
    extract_error_text,
    get_string_list,
    match_reason,
    parse_json_objects,
    parse_login_start,
    parse_username,
)
from clusterspec.probes.oidc.walk import LoginSession, Page, host_of
from clusterspec.probes.outcomes import NetworkFailure
from clusterspec.probes.products.application import AdminClient
from clusterspec.probes.vantage import Vantage

ADMIN_ROLE = "Admin"
ERRORS: Mapping[str, str] = {
    "provided state does not match stored state": REASON_STATE,
    "failed to get token from provider": REASON_CODE,
}
"""Grafana reports every failed code exchange with the same error, regardless of the reason."""
_LOGIN_ERROR = re.compile(r'"loginError":\s*"([^"]+)"')


def begin(walker: LoginSession, party: Party) -> Start | Page | NetworkFailure:
    """Start an OIDC login, and return the authorization request."""
    return parse_login_start(walker.get(party.login_start))


def finish(walker: LoginSession, url: str) -> SignedIn | Refusal | NetworkFailure:
    """Complete the login at the callback URL."""
    page = walker.follow(walker.get(url), lambda location: host_of(location) != host_of(url))
    user = session(walker, host_of(url))
    if isinstance(page, NetworkFailure) or isinstance(user, NetworkFailure):
        return page if isinstance(page, NetworkFailure) else cast("NetworkFailure", user)
    error_match = _LOGIN_ERROR.search(page.text)
    message = (
        error_match.group(1)
        if error_match
        else extract_error_text(page.json) or extract_text(page.text, "title")
    )
    return (
        Refusal(page.status, message, user, match_reason(message, ERRORS))
        if error_match or not user
        else SignedIn(user)
    )


def session(walker: LoginSession, host: str) -> str | NetworkFailure:
    """Return the signed-in user, or "" if there is no session."""
    return parse_username(walker.get(f"https://{host}/api/user"), "login", walker.vantage)


def account(
    vantage: Vantage, host: str, username: str, access: Access | None, roots: Path | None
) -> Account | None:
    """Return an account, or None. Both server and organization administrators count as administrators."""
    subject = f"the account {username} of Grafana"
    if access is None:
        raise build_response_error(subject, vantage, "administrator credentials are required")
    walker, headers = LoginSession(vantage, roots), basic_auth_header(access)
    query = urlencode({"loginOrEmail": username})
    page = walker.get(f"https://{host}/api/users/lookup?{query}", headers)
    if isinstance(page, Page) and page.status == NOT_FOUND and page.json is not None:
        return None
    user_id = page.json.get("id") if isinstance(page, Page) and page.status == OK and page.json else None
    # The lookup leaves out `authLabels`.
    details = page if user_id is None else walker.get(f"https://{host}/api/users/{user_id}", headers)
    user = details.json if isinstance(details, Page) and details.status == OK else None
    if user is None or "login" not in user:
        raise build_admin_error(subject, vantage, details)
    orgs = walker.get(f"https://{host}/api/users/{user['id']}/orgs", headers)
    roles = {str(organization.get("role")) for organization in parse_json_objects(orgs, subject, vantage)}
    return Account(
        str(user["login"]),
        str(user.get("email", "")),
        bool(user.get("isGrafanaAdmin")) or ADMIN_ROLE in roles,
        ", ".join(get_string_list(user, "authLabels")),
    )


def remove(administration: AdminClient, username: str) -> None:
    """Remove an account. This requires a server administrator's credential."""
    headers = basic_auth_header(administration.access)
    lookup = f"/api/users/lookup?loginOrEmail={quote(username)}"
    status, user = administration.call("GET", lookup, headers=headers, expected=(OK, NOT_FOUND))
    if status == OK:
        administration.call("DELETE", f"/api/admin/users/{user['id']}", headers=headers)
