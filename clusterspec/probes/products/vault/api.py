"""The OIDC auth method (mount `oidc/`) and identity API of Vault and OpenBao. Implements `application.LoginApi`.

An account is an identity entity. Its username is the entity's alias at the mount, which Vault takes from the OIDC claim
that the role specifies.
"""

from collections.abc import Mapping
from pathlib import Path
from typing import Any
from urllib.parse import urlsplit

from clusterspec.core.jsonobjects import JsonObject, get_list, get_mapping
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
    get_string_list,
    match_reason,
    parse_authorization_request,
    parse_username,
)
from clusterspec.probes.oidc.walk import LoginSession, Page, host_of
from clusterspec.probes.outcomes import NetworkFailure
from clusterspec.probes.products.application import AdminClient
from clusterspec.probes.products.session import Login
from clusterspec.probes.vantage import Vantage

OIDC_MOUNT = "oidc/"
ADMIN_POLICY = "admin"
"""The name of the Vault policy that marks a user as an administrator."""
_NO_CONTENT = 204
ERRORS: Mapping[str, str] = {
    "expired or missing oauth state": REASON_STATE,
    "invalid_grant": REASON_CODE,
    "invalid id_token audiences": REASON_AUDIENCE,
}
"""Vault reports every failure after the state check as a code exchange error, followed by the reason."""


def begin(walker: LoginSession, party: Party) -> Start | Page | NetworkFailure:
    """Start an OIDC login with the same request that the Vault UI sends."""
    page = walker.post_json(party.login_start, {"role": party.role or "", "redirect_uri": party.redirect_uri})
    if isinstance(page, NetworkFailure):
        return page
    location = str(get_mapping(page.json or {}, "data").get("auth_url") or "")
    return parse_authorization_request(location) if location else page


def finish(walker: LoginSession, url: str) -> SignedIn | Refusal | NetworkFailure:
    """Complete the login at the callback URL."""
    outcome = login(walker, url)
    return SignedIn(outcome.user) if isinstance(outcome, Login) else outcome


def login(walker: LoginSession, url: str) -> Login | Refusal | NetworkFailure:
    """Complete the login, and return the user with the token.

    Like the UI, this passes the callback query to the API.
    """
    page = walker.get(f"https://{host_of(url)}/v1/auth/{OIDC_MOUNT}oidc/callback?{urlsplit(url).query}")
    if isinstance(page, NetworkFailure):
        return page
    auth = get_mapping(page.json or {}, "auth")
    if not auth.get("client_token"):
        message = extract_error_text(page.json)
        return Refusal(page.status, message, why=match_reason(message, ERRORS))
    headers = {"X-Vault-Token": str(auth["client_token"])}
    user = _get_current_user(walker, host_of(url), headers)
    return Login(user, headers) if isinstance(user, str) else user


def session(walker: LoginSession, host: str) -> str | NetworkFailure:
    """Return the signed-in user, or "". A Vault session is a token from the callback response, not a cookie."""
    return _get_current_user(walker, host, {})


def _get_current_user(walker: LoginSession, host: str, headers: Mapping[str, str]) -> str | NetworkFailure:
    page = walker.get(f"https://{host}/v1/auth/token/lookup-self", headers)
    user = parse_username(page, "display_name", walker.vantage, "data")
    return user.removeprefix(f"{OIDC_MOUNT[:-1]}-") if isinstance(user, str) else user


def account(
    vantage: Vantage, host: str, username: str, access: Access | None, roots: Path | None
) -> Account | None:
    """Return an account, or None if it does not exist.

    A user is an administrator if the entity or one of its groups had the `admin` policy at the last login.
    """
    subject = f"the entity {username} of Vault"
    if access is None:
        raise build_response_error(subject, vantage, "administrator credentials are required")
    client = _AdminClient(LoginSession(vantage, roots), host, access, subject)
    accessor = get_mapping(client.get("sys/auth"), OIDC_MOUNT).get("accessor")
    if not accessor:
        raise build_response_error(subject, vantage, f"there is no auth mount {OIDC_MOUNT}")
    entity = client.post("identity/lookup/entity", {"alias_name": username, "alias_mount_accessor": accessor})
    if entity is None:
        return None
    groups = {*get_string_list(entity, "group_ids"), *get_string_list(entity, "inherited_group_ids")}
    policies = set(get_string_list(entity, "policies"))
    for group in sorted(groups):
        policies |= set(get_string_list(client.get(f"identity/group/id/{group}"), "policies"))
    alias = _find_alias(entity, str(accessor))
    email = str(get_mapping(alias, "metadata").get("email") or "")
    source = str(alias.get("mount_path", "")).removeprefix("auth/")
    return Account(str(alias.get("name", "")), email, ADMIN_POLICY in policies, source)


def _find_alias(entity: JsonObject, accessor: str) -> JsonObject:
    """Return the entity's alias at the mount, with the claims that the role stores there."""
    aliases = [alias for alias in get_list(entity, "aliases") if alias.get("mount_accessor") == accessor]
    return aliases[0] if aliases else {}


def remove(administration: AdminClient, username: str) -> None:
    """Remove the user's identity entity if it exists."""
    headers = {"X-Vault-Token": administration.access.secret.reveal()}
    _, mounts = administration.call("GET", "/v1/sys/auth", headers=headers)
    alias = {"alias_name": username, "alias_mount_accessor": mounts["data"][OIDC_MOUNT]["accessor"]}
    lookup = "/v1/identity/lookup/entity"
    status, entity = administration.call("POST", lookup, alias, headers, expected=(OK, _NO_CONTENT))
    if status == OK:
        path = f"/v1/identity/entity/id/{entity['data']['id']}"
        administration.call("DELETE", path, headers=headers, expected=(_NO_CONTENT, NOT_FOUND))


class _AdminClient:
    """Calls the Vault API with an administrator's token. `subject` names the requested data in errors."""

    def __init__(self, walker: LoginSession, host: str, access: Access, subject: str) -> None:
        self._walker, self._subject = walker, subject
        self._base = f"https://{host}/v1"
        self._headers = {"X-Vault-Token": access.secret.reveal()}

    def get(self, path: str) -> JsonObject:
        page = self._walker.get(f"{self._base}/{path}", self._headers)
        return self._extract_data(page)

    def post(self, path: str, document: dict[str, Any]) -> JsonObject | None:
        page = self._walker.post_json(f"{self._base}/{path}", document, self._headers)
        if isinstance(page, Page) and page.status == _NO_CONTENT:
            return None
        return self._extract_data(page)

    def _extract_data(self, page: Page | NetworkFailure) -> JsonObject:
        data = get_mapping(page.json or {}, "data") if isinstance(page, Page) and page.status == OK else {}
        if not data:
            raise build_response_error(self._subject, self._walker.vantage, page)
        return data
