"""Synapse's SSO login through the Matrix client-server API (m.login.sso, m.login.token), and its admin API.

This module implements `application.LoginApi`.
"""

import hashlib
import hmac
import json
import secrets
from collections.abc import Generator, Mapping
from contextlib import AbstractContextManager, contextmanager
from pathlib import Path
from urllib.parse import parse_qs, quote, urlencode, urlsplit

from clusterspec.core.jsonobjects import get_list, mapping_or_empty
from clusterspec.probes.oidc.pages import extract_text, parse_elements
from clusterspec.probes.oidc.relying_party import (
    NOT_FOUND,
    OK,
    REASON_AUDIENCE,
    REASON_CODE,
    REASON_STATE,
    Access,
    Account,
    Party,
    Refusal,
    SignedIn,
    Start,
    build_response_error,
    extract_error_text,
    match_reason,
    parse_login_start,
    parse_username,
)
from clusterspec.probes.oidc.walk import LoginSession, Page, host_of
from clusterspec.probes.outcomes import NetworkFailure
from clusterspec.probes.products.application import AdminClient
from clusterspec.probes.products.session import Login
from clusterspec.probes.vantage import Vantage

_CLIENT_API = "/_matrix/client/v3"
_UNKNOWN_USER_ERRORS = frozenset({"M_NOT_FOUND", "M_UNKNOWN"})
"""Synapse's errors for an unknown user; for an unknown path it is M_UNRECOGNIZED."""
ERRORS: Mapping[str, str] = {
    "mismatching_session": REASON_STATE,
    "invalid_grant": REASON_CODE,
    "claim: 'azp'": REASON_AUDIENCE,
}
"""Synapse checks the audience by the claim azp (OpenID Connect Core 3.1.3.7, 4 and 5)."""
_TOKEN_ERRORS: Mapping[str, str] = {"m_forbidden": REASON_CODE}
"""Synapse's error for a used or expired login token. Rate limiting returns a different error."""
CLIENT_PAGE = "/clusterspec-client"
"""The redirect URL of our client, on the homeserver's host; the page need not exist."""


def begin(walker: LoginSession, party: Party) -> Start | Page | NetworkFailure:
    """Start an SSO login, passing the URL that will receive the login token."""
    redirect_url = f"https://{host_of(party.login_start)}{CLIENT_PAGE}"
    page = walker.get(f"{party.login_start}?{urlencode({'redirectUrl': redirect_url})}")
    # If reached under a different hostname, Synapse first redirects to its own so that it can set cookies.
    return parse_login_start(
        walker.follow(page, lambda location: "client_id" in parse_qs(urlsplit(location).query))
    )


def finish(walker: LoginSession, url: str) -> SignedIn | Refusal | NetworkFailure:
    """Complete the login at the callback URL, and exchange the login token for a session."""
    token = fetch_login_token(walker, url)
    if isinstance(token, NetworkFailure | Refusal):
        return token
    return exchange_login_token(walker, host_of(url), token)


def exchange_login_token(walker: LoginSession, host: str, token: str) -> SignedIn | Refusal | NetworkFailure:
    """Exchange a short-lived, single-use login token for a session, and return the signed-in user."""
    outcome = login(walker, host, token)
    return SignedIn(outcome.user) if isinstance(outcome, Login) else outcome


def login(walker: LoginSession, host: str, token: str) -> Login | Refusal | NetworkFailure:
    """Exchange a login token for a session, and return the user with the session's access token."""
    page = walker.post_json(f"https://{host}{_CLIENT_API}/login", {"type": "m.login.token", "token": token})
    if isinstance(page, NetworkFailure):
        return page
    access_token = (page.json or {}).get("access_token")
    if not access_token:
        message = extract_error_text(page.json)
        return Refusal(
            page.status, message, why=match_reason(message, _TOKEN_ERRORS), retry_after=retry_after(page.json)
        )
    headers = {"Authorization": f"Bearer {access_token}"}
    user = _get_current_user(walker, host, headers)
    return Login(user, headers) if isinstance(user, str) else user


def retry_after(error: object) -> float:
    """Return the wait in seconds that a rate limit error requests, or 0 for any other error.

    By default, Synapse allows five logins per address, and then one every 333 s.
    """
    fields = mapping_or_empty(error)
    delay_ms = fields.get("retry_after_ms")
    if fields.get("errcode") != "M_LIMIT_EXCEEDED":
        return 0.0
    return max(delay_ms / 1000, 1.0) if isinstance(delay_ms, int | float) else 1.0


def fetch_login_token(walker: LoginSession, url: str) -> str | Refusal | NetworkFailure:
    """Open the callback URL, and return the login token from the resulting redirect or link."""
    page = walker.get(url)
    if isinstance(page, NetworkFailure):
        return page
    links = [page.location, *(element.attributes.get("href", "") for element in parse_elements(page.text))]
    for link in links:
        tokens = parse_qs(urlsplit(link).query).get("loginToken")
        if tokens:
            return tokens[0]
    description = extract_text(page.text, "errormsg", "header", "h1", "title")
    code = extract_text(page.text, "error_code").removeprefix("Error code").strip()
    message = f"{code}: {description}" if code else description
    return Refusal(page.status, message, why=match_reason(message, ERRORS))


def session(walker: LoginSession, host: str) -> str | NetworkFailure:
    """Return the signed-in user, or "". A Matrix session is an access token, not a cookie."""
    return _get_current_user(walker, host, {})


def _get_current_user(walker: LoginSession, host: str, headers: Mapping[str, str]) -> str | NetworkFailure:
    return parse_username(
        walker.get(f"https://{host}{_CLIENT_API}/account/whoami", headers), "user_id", walker.vantage
    )


def list_sso_providers(walker: LoginSession, host: str) -> tuple[str, ...] | Page | NetworkFailure:
    """Return the ids of the identity providers that clients are offered; empty without single sign-on."""
    page = walker.get(f"https://{host}{_CLIENT_API}/login")
    if isinstance(page, NetworkFailure) or page.status != OK or "flows" not in (page.json or {}):
        return page
    flows = [flow for flow in get_list(page.json or {}, "flows") if flow.get("type") == "m.login.sso"]
    return tuple(str(provider["id"]) for flow in flows for provider in get_list(flow, "identity_providers"))


def account(
    vantage: Vantage, host: str, username: str, access: Access | None, roots: Path | None
) -> Account | None:
    """Return an account, or None if it does not exist.

    `username` is a full Matrix ID or a localpart such as "anna", whose server name is `host` without its first label.
    With an administrator's token the whole account is read; otherwise only the public profile.
    """
    subject = f"the account {username} of Matrix"
    user_id = username if username.startswith("@") else f"@{username}:{host.partition('.')[2]}"
    walker = LoginSession(vantage, roots)
    if access is None:
        page = walker.get(f"https://{host}{_CLIENT_API}/profile/{quote(user_id, safe='')}")
    else:
        page = walker.get(
            f"https://{host}/_synapse/admin/v2/users/{quote(user_id, safe='')}",
            {"Authorization": f"Bearer {access.secret.reveal()}"},
        )
    record = page.json if isinstance(page, Page) else None
    if isinstance(page, Page) and record is not None and page.status == NOT_FOUND:
        if record.get("errcode") in _UNKNOWN_USER_ERRORS:
            return None
        raise build_response_error(subject, vantage, page)
    # The admin API always returns a name, but a public profile may be empty.
    if not isinstance(page, Page) or page.status != OK or record is None or (access and "name" not in record):
        raise build_response_error(subject, vantage, page)
    emails = [
        str(threepid["address"])
        for threepid in get_list(record, "threepids")
        if threepid.get("medium") == "email"
    ]
    sources = [str(external_id.get("auth_provider")) for external_id in get_list(record, "external_ids")]
    return Account(user_id, "".join(emails[:1]), bool(record.get("admin")), ", ".join(sources))


def build_admin_registration(secret: str, nonce: str, username: str, password: str) -> dict[str, object]:
    """Return the request that registers an administrator, signed with Synapse's registration secret."""
    signed = f"{nonce}\x00{username}\x00{password}\x00admin".encode()
    mac = hmac.new(secret.encode(), signed, hashlib.sha1).hexdigest()
    return {"nonce": nonce, "username": username, "password": password, "admin": True, "mac": mac}


def remove(administration: AdminClient, username: str) -> None:
    """Deactivate an account. Synapse cannot delete accounts and never reuses their names.

    The registration secret is used to create a temporary administrator, which deactivates itself afterwards.
    """
    user = f"@{username}:{administration.host.partition('.')[2]}"
    profile_path = f"{_CLIENT_API}/profile/{quote(user)}"
    if administration.call("GET", profile_path, expected=range(1000))[0] == NOT_FOUND:
        return
    with open_temporary_admin(administration) as headers:
        try:
            _remove_room_and_files(administration, user, headers)
        finally:
            _deactivate(administration, user, headers)


def open_temporary_admin(administration: AdminClient) -> AbstractContextManager[Mapping[str, str]]:
    """Register an administrator. The context provides the headers with its token, and deactivates it on exit."""
    register_path = "/_synapse/admin/v1/register"
    _, challenge = administration.call("GET", register_path)
    temporary_admin = f"clusterspec-helper-{secrets.token_hex(4)}"
    password = administration.secret(f"the password of {temporary_admin}", secrets.token_urlsafe(24)).reveal()
    body = build_admin_registration(
        administration.access.secret.reveal(), challenge["nonce"], temporary_admin, password
    )
    _, created = administration.call("POST", register_path, body)
    token = administration.secret(f"the token of {temporary_admin}", str(created["access_token"]))
    headers = {"Authorization": f"Bearer {token.reveal()}"}
    return _deactivate_on_exit(administration, created["user_id"], headers)


@contextmanager
def _deactivate_on_exit(
    administration: AdminClient, user: str, headers: Mapping[str, str]
) -> Generator[Mapping[str, str]]:
    try:
        yield headers
    finally:
        _deactivate(administration, user, headers)


def _deactivate(administration: AdminClient, user: str, headers: Mapping[str, str]) -> None:
    """Deactivate a user, ignoring a missing one: the earlier profile lookup may have been denied or failed."""
    path = f"/_synapse/admin/v1/deactivate/{quote(user)}"
    status, body = administration.call("POST", path, {"erase": True}, headers, expected=(OK, NOT_FOUND))
    if status == NOT_FOUND and body.get("errcode") not in _UNKNOWN_USER_ERRORS:
        raise OSError(f"HTTP {status}: {json.dumps(body)}")


def _remove_room_and_files(administration: AdminClient, user: str, headers: Mapping[str, str]) -> None:
    """Delete the user's uploads and the room whose alias is the user's name. Deactivation keeps both."""
    admin, name = "/_synapse/admin/v1", user.removeprefix("@")
    # Use a search, because a proxy may reject the percent-encoded alias in a URL path.
    search = f"{admin}/rooms?{urlencode({'search_term': name.partition(':')[0]})}"
    for room in get_list(administration.call("GET", search, headers=headers)[1], "rooms"):
        if (room.get("canonical_alias"), room.get("creator")) == (f"#{name}", user):
            administration.call("DELETE", f"{admin}/rooms/{quote(room['room_id'])}", {"purge": True}, headers)
    # A server without a media repository does not know this path.
    administration.call("DELETE", f"{admin}/users/{quote(user)}/media", headers=headers, expected=range(500))
