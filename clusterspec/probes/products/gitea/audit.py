"""Audits anonymous access to Gitea, and reads the settings that are not in app.ini."""

import re
from collections.abc import Iterator
from dataclasses import replace
from itertools import count
from typing import Any
from urllib.parse import urlsplit

from clusterspec.core.findings.finding import Finding
from clusterspec.core.jsonobjects import ANY_SHAPE, JsonObject, JsonShape, get_list
from clusterspec.probes.oidc.relying_party import basic_auth_header
from clusterspec.probes.products.application import AdminClient
from clusterspec.probes.settings.recorded import Settings, flatten_json
from clusterspec.probes.strangers.visitor import ANONYMOUS_READ, SETUP_OPEN, SIGN_UP_OPEN, Visitor

_CHART_DEFAULT_LOGIN = ("gitea_admin", "r8sA8CPHD9!bt6d")
"""The default administrator credentials in Gitea's Helm chart."""
_PAGE_SIZE = 50
_ACCESS_TOKEN = re.compile(r"[0-9a-f]{40}")


def open_to(visitor: Visitor) -> Iterator[Finding]:
    """Yield a finding for each action that an anonymous user can perform in Gitea."""
    page = visitor.ask("/user/sign_up").text
    if re.search(r'name="db_type"', page):
        yield visitor.may(SETUP_OPEN, "reinstall Gitea", "/", "Set INSTALL_LOCK.")
    elif re.search(r'<input[^>]*name="retype"', page):
        advice = "Set ALLOW_ONLY_EXTERNAL_REGISTRATION or DISABLE_REGISTRATION in [service]."
        yield visitor.may(SIGN_UP_OPEN, "sign up", "/user/sign_up", advice)
    for path, key, action, advice in (
        ("/api/v1/repos/search", "full_name", "read the repositories", "Make them private"),
        ("/api/v1/users/search", "login", "list the users", "Set REQUIRE_SIGNIN_VIEW in [service.explore]"),
    ):
        search_results = visitor.data(f"{path}?limit=5", shape={"data": [{key: str}]})
        if names := [entry[key] for entry in get_list(search_results or {}, "data")]:
            remedy = f"{advice}, or set REQUIRE_SIGNIN_VIEW in [service]."
            yield visitor.may(ANONYMOUS_READ, f"{action} ({', '.join(names)})", path, remedy)

    def password_of(account: str) -> str:
        """Return the account's password from the inventory, or "" if the inventory has an access token instead."""
        credential = visitor.password_of(account)
        return "" if _ACCESS_TOKEN.fullmatch(credential) else credential

    yield from replace(visitor, password_of=password_of).defaults("/api/v1/user", _CHART_DEFAULT_LOGIN)


def settings(administration: AdminClient) -> Settings:
    """Return Gitea's settings. SSO logins create users, so only administrators and local accounts are included."""

    def get(path: str, shape: JsonShape) -> Any:
        headers = basic_auth_header(administration.access)
        return administration.call("GET", f"/api/v1{path}", headers=headers, shape=shape)[1]

    def paginate(path: str, shape: JsonShape) -> Iterator[JsonObject]:
        for page in count(1):
            page_path = f"{path}{'&' if '?' in path else '?'}limit={_PAGE_SIZE}&page={page}"
            is_search = path.startswith("/repos/search")
            items = get(page_path, {"data": [shape]})["data"] if is_search else get(page_path, [shape])
            yield from items
            if len(items) < _PAGE_SIZE:
                return

    settings_by_object: dict[str, object] = {
        "Gitea setting repository": get("/settings/repository", {str: ANY_SHAPE})
    }
    for user in paginate("/admin/users", {"login": str, "is_admin": bool}):
        if user["is_admin"] or not user.get("source_id"):
            keys = ("is_admin", "active", "prohibit_login", "restricted", "visibility", "email")
            settings_by_object[f"Gitea user {user['login']}"] = {key: user.get(key) for key in keys}
    settings_by_object |= {
        f"Gitea organization {organization['username']}": {"visibility": organization["visibility"]}
        for organization in paginate("/admin/orgs", {"username": str, "visibility": str})
    }
    settings_by_object |= {
        f"Gitea repository {repository['full_name']}": {"private": False}
        for repository in paginate("/repos/search?is_private=false", {"full_name": str})
    }
    for hook in paginate("/admin/hooks?type=all", {"id": int, "active": bool, "config": dict}):
        # Record only the host, because the rest of a webhook URL may be secret.
        host = urlsplit(str(hook["config"].get("url", ""))).hostname
        settings_by_object[f"Gitea webhook {hook['id']}"] = {
            "host": host,
            "active": hook["active"],
            "events": hook["events"],
        }
    for token in paginate(f"/users/{administration.access.name}/tokens", {"name": str}):
        settings_by_object[f"Gitea token {token['name']}"] = {"scopes": token.get("scopes")}
    return {name: flatten_json(values) for name, values in settings_by_object.items()}
