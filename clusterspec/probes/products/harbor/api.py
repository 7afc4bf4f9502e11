"""Harbor's OIDC endpoints (`/c/oidc/`) and its API v2.0. Based on its source code; the lab does not run Harbor.

A rejected callback returns JSON: {"errors": [{"code": ..., "message": ...}]}.
"""

from pathlib import Path
from urllib.parse import urlencode, urlsplit

from clusterspec.probes.oidc.relying_party import (
    REASON_CODE,
    REASON_STATE,
    Access,
    Account,
    basic_auth_header,
    build_response_error,
    extract_error_text,
    parse_json_objects,
)
from clusterspec.probes.oidc.walk import LoginSession, Page
from clusterspec.probes.products.application import AdminClient
from clusterspec.probes.products.endpoints import Endpoint, EndpointApi, Endpoints
from clusterspec.probes.vantage import Vantage

_API = "/api/v2.0"
_ERRORS = {"state mismatch": REASON_STATE, "invalid_grant": REASON_CODE}
ENDPOINTS = Endpoints("Harbor", Endpoint(f"{_API}/users/current", json="username", denied=(401,)))
ONBOARDING_REQUIRED = (
    "Harbor asks the new user to choose a username instead of creating the account, "
    "because automatic onboarding (`oidc_auto_onboard`) is off"
)


def is_onboarding_url(url: str) -> bool:
    """Return whether this is the page to which Harbor sends a new user without automatic onboarding."""
    return urlsplit(url).path == "/oidc-onboard"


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
    page = LoginSession(vantage, roots).get(
        f"https://{host}{_build_user_query(username)}", basic_auth_header(access)
    )
    for user in parse_json_objects(page, subject, vantage):
        if user.get("username") == username:
            return Account(
                str(user["username"]),
                str(user.get("email", "")),
                bool(user.get("sysadmin_flag")),
                str(user.get("comment") or ""),
            )
    return None


def remove(administration: AdminClient, username: str) -> None:
    """Remove an account if it exists."""
    headers = basic_auth_header(administration.access)
    shape = [{"username": str, "user_id": int}]
    _, users = administration.call("GET", _build_user_query(username), headers=headers, shape=shape)
    for user in users:
        if user["username"] == username:
            administration.call("DELETE", f"{_API}/users/{user['user_id']}", headers=headers)


def _find_error(page: Page) -> str:
    return ONBOARDING_REQUIRED if is_onboarding_url(page.url) else extract_error_text(page.json)


LOGIN = EndpointApi(ENDPOINTS, account, remove, _ERRORS, _find_error)
