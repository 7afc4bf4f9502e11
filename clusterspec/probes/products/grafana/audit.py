"""Audits anonymous access to Grafana, and reads its settings and token expiry dates through the HTTP API."""

import re
from collections.abc import Iterator
from datetime import datetime
from typing import Any

from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.core.jsonobjects import JsonObject, JsonShape
from clusterspec.probes.capacity.levels import Expiry
from clusterspec.probes.oidc.relying_party import basic_auth_header
from clusterspec.probes.products.application import AdminClient
from clusterspec.probes.settings.recorded import Settings, flatten_json
from clusterspec.probes.strangers.visitor import ANONYMOUS_READ, SIGN_UP_OPEN, Visitor

_DEFAULT_LOGINS = (("admin", "admin"), ("admin", "prom-operator"))
"""The default credentials of Grafana and of kube-prometheus-stack."""
_RECORDED_SECTIONS = ("auth", "security", "users")
_TOKEN_SHAPE = {"name": str, "expiration": str | None}


def open_to(visitor: Visitor) -> Iterator[Finding]:
    """Yield a finding for each action that an anonymous user can perform. The login page embeds the sign-up setting."""
    if re.search(r'"disableUserSignUp":\s*false', visitor.ask("/login").text):
        yield visitor.may(SIGN_UP_OPEN, "sign up", "/signup", "Set allow_sign_up to false in [users].")
    if visitor.data("/api/search?limit=1", shape=list) is not None:
        yield visitor.may(ANONYMOUS_READ, "read the dashboards", "/api/search", "Disable [auth.anonymous].")
    yield from visitor.defaults("/api/admin/stats", *_DEFAULT_LOGINS)


def _get(administration: AdminClient, path: str, shape: JsonShape) -> Any:
    return administration.call(
        "GET", f"/api{path}", headers=basic_auth_header(administration.access), shape=shape
    )[1]


def _list_service_accounts(administration: AdminClient) -> list[JsonObject]:
    shape = {"serviceAccounts": [{"id": int, "name": str}]}
    return _get(administration, "/serviceaccounts/search?perpage=1000", shape)["serviceAccounts"]


def settings(administration: AdminClient) -> Settings:
    """Return Grafana's settings. SSO logins create users, so only server administrators are included."""
    sections: JsonObject = _get(administration, "/admin/settings", {"security": dict})
    settings_by_object: dict[str, object] = {
        f"Grafana setting {name}": section
        for name, section in sections.items()
        if name.partition(".")[0] in _RECORDED_SECTIONS
    }
    for datasource in _get(administration, "/datasources", [{"name": str}]):
        settings_by_object[f"Grafana source {datasource['name']}"] = {
            key: datasource.get(key) for key in ("type", "url", "access", "isDefault")
        }
    users = _get(administration, "/users?perpage=1000", [{"login": str}])
    settings_by_object |= {
        f"Grafana user {user['login']}": {"isAdmin": True} for user in users if user.get("isAdmin")
    }
    for account in _list_service_accounts(administration):
        settings_by_object[f"Grafana account {account['name']}"] = {
            key: account.get(key) for key in ("role", "isDisabled", "tokens")
        }
    return {name: flatten_json(values) for name, values in settings_by_object.items()}


def list_token_expiries(administration: AdminClient) -> Iterator[Expiry]:
    """Yield the expiry dates of the tokens of enabled service accounts."""
    for account in _list_service_accounts(administration):
        for token in _get(administration, f"/serviceaccounts/{account['id']}/tokens", [_TOKEN_SHAPE]):
            if token.get("expiration") and not account.get("isDisabled"):
                expires_at = datetime.fromisoformat(token["expiration"])
                yield Expiry(
                    Ref("Grafana", "", f"account {account['name']}"), f"its token {token['name']}", expires_at
                )
