"""Grafana's generic OAuth login and HTTP API. Based on Grafana's source code; the lab does not run Grafana.

Grafana rejects a callback by redirecting to its login page, which embeds the error in its frontend settings.
"""

import re
from pathlib import Path
from urllib.parse import quote, urlencode

from clusterspec.probes.oidc.relying_party import (
    NOT_FOUND,
    OK,
    REASON_CODE,
    REASON_STATE,
    Access,
    Account,
    basic_auth_header,
    build_admin_error,
    build_response_error,
    get_string_list,
    parse_json_objects,
)
from clusterspec.probes.oidc.walk import LoginSession, Page
from clusterspec.probes.products.application import AdminClient
from clusterspec.probes.products.endpoints import Endpoint, EndpointApi, Endpoints
from clusterspec.probes.vantage import Vantage

ADMIN_ROLE = "Admin"
# Grafana reports every failed code exchange with the same error, regardless of the reason.
_ERRORS = {
    "provided state does not match stored state": REASON_STATE,
    "failed to get token from provider": REASON_CODE,
}
ENDPOINTS = Endpoints(
    "Grafana", Endpoint("/api/user", json="login", denied=(401,)), logout=Endpoint("/logout")
)
_LOGIN_ERROR = re.compile(r'"loginError":\s*"([^"]+)"')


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


def _find_error(page: Page) -> str:
    return match[1] if (match := _LOGIN_ERROR.search(page.text)) else ""


LOGIN = EndpointApi(ENDPOINTS, account, remove, _ERRORS, _find_error)
