"""Gitea's login pages and its admin API (v1).

The API does not accept a browser's session, so the signed-in user is read from the page of the user's settings.
"""

from typing import override
from urllib.parse import quote, urlsplit
lazy from pathlib import Path

from clusterspec.core.jsonobjects import get_mapping
from clusterspec.probes.oidc.pages import extract_text, parse_elements
from clusterspec.probes.oidc.relying_party import (
    NOT_FOUND,
    OK,
    REASON_AUDIENCE,
    REASON_CODE,
    REASON_STATE,
    Access,
    Account,
    basic_auth_header,
    build_admin_error,
    build_response_error,
)
from clusterspec.probes.oidc.walk import LoginSession, Page
from clusterspec.probes.outcomes import NetworkFailure
from clusterspec.probes.products.endpoints import Endpoint, EndpointApi, Endpoints
from clusterspec.probes.scripts import parse_script_options
lazy from clusterspec.probes.cluster.kubeapi import Api
lazy from clusterspec.probes.products.application import AdminClient
lazy from clusterspec.probes.vantage import Vantage

_SETTINGS_PATH, _LOGIN_PATH = "/user/settings", "/user/login"
_ERRORS = {
    "state token mismatch": REASON_STATE,
    "invalid_grant": REASON_CODE,
    "audience in token does not match": REASON_AUDIENCE,
}
ENDPOINTS = Endpoints("Gitea", Endpoint(_SETTINGS_PATH), is_admin=Endpoint("/-/admin", denied=(403,)))


def session(walker: LoginSession, host: str) -> str | NetworkFailure:
    """Return the signed-in user, or "" if Gitea redirects to its login page."""
    page = walker.get(f"https://{host}{_SETTINGS_PATH}")
    if isinstance(page, NetworkFailure):
        return page
    if urlsplit(page.location).path == _LOGIN_PATH:
        return ""
    username_inputs = [
        element.attributes
        for element in parse_elements(page.text)
        if element.attributes.get("id") == "username"
    ]
    if page.status != OK or not username_inputs:
        raise build_response_error("the signed-in user", walker.vantage, page)
    return username_inputs[0].get("value", "")


def account(
    vantage: Vantage, host: str, username: str, access: Access | None, roots: Path | None
) -> Account | None:
    """Return an account, or None if it does not exist. Its `source` is the ID of the login source."""
    subject = f"the account {username} of Gitea"
    if access is None:
        raise build_response_error(subject, vantage, "administrator credentials are required")
    page = LoginSession(vantage, roots).get(
        f"https://{host}/api/v1/users/{quote(username, safe='')}", basic_auth_header(access)
    )
    # Gitea's own 404 response is JSON; any other 404 comes from a proxy.
    if isinstance(page, Page) and page.status == NOT_FOUND and page.json is not None:
        return None
    user = page.json if isinstance(page, Page) and page.status == OK else None
    if user is None or "is_admin" not in user:
        raise build_admin_error(subject, vantage, page)
    source = f"source {user.get('source_id')}" if user.get("source_id") else ""
    return Account(str(user["login"]), str(user.get("email", "")), bool(user["is_admin"]), source)


def remove(administration: AdminClient, username: str) -> None:
    """Remove an account and everything that it owns."""
    path = f"/api/v1/admin/users/{quote(username)}?purge=true"
    administration.call(
        "DELETE", path, headers=basic_auth_header(administration.access), expected=(204, NOT_FOUND)
    )


class _Login(EndpointApi):
    @override
    def session(self, walker: LoginSession, host: str) -> str | NetworkFailure:
        return session(walker, host)


def _find_error(page: Page) -> str:
    return extract_text(page.text, "flash-error", "status-page-error")


def admin_groups(api: Api, namespace: str) -> tuple[str, ...]:
    """Return the admin groups that the ConfigMap "gitea" configures: `gitea admin auth … --admin-group GROUP`."""
    path = f"/api/v1/namespaces/{namespace}/configmaps/gitea"
    config_map = api.get(f"the ConfigMap {namespace}/gitea", path, optional=True) or {}
    texts = map(str, get_mapping(config_map, "data").values())
    return tuple(
        value for text in texts for name, value in parse_script_options(text) if name == "--admin-group"
    )


LOGIN = _Login(ENDPOINTS, account, remove, _ERRORS, _find_error)
