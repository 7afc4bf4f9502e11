"""A `[relying_parties]` table describes an application that has no adapter."""

from pathlib import Path

import pytest

from clusterspec.journeys.features import rows
from clusterspec.probes.products.endpoints import Endpoint
from clusterspec.target.inventory import InventoryErrors, ParsedInventory, load, needs
from clusterspec.target.inventory.applications import get_application

WHOAMI = 'whoami = { path = "/me", json = "name" }\n'


def load_with(folder: Path, keys: str, name: str = "paperless-ngx") -> ParsedInventory:
    (folder / "inventory.toml").write_text(f"""
schema = 1
cluster = {{ name = "home", provider = "existing", context = "home" }}
identity = {{ kind = "keycloak", issuer = "https://id.example.org/realms/home" }}
services.identity = {{ namespace = "identity", host = "id.example.org" }}
[relying_parties.{name}]
client_id = "app"
login_start = "https://app.example.org/login"
redirect_uri = "https://app.example.org/callback"
scopes = ["openid"]
username_claim = "email"
{keys}""")
    return load(folder / "inventory.toml")


@pytest.mark.parametrize("kind", ["relying-party", "audience-checking-party"])
def test_a_table_adds_a_row_after_those_of_the_adapters(tmp_path: Path, kind: str) -> None:
    parties = rows.expand([f"@each:{kind}"], [["<party>"]], lambda: load_with(tmp_path, WHOAMI))
    assert (parties[0], parties[-1]) == (("Gitea",), ("paperless-ngx",))


def test_a_table_with_whoami_replaces_an_adapter_and_keeps_its_scenario_ids(tmp_path: Path) -> None:
    inventory = load_with(tmp_path, WHOAMI, "harbor")
    assert not get_application(inventory, "harbor").has_accounts
    assert rows.expand(["@each:relying-party"], [["<party>"]], lambda: inventory).count(("Harbor",)) == 1


@pytest.mark.parametrize(
    ("need", "key", "line"),
    [
        ("roles", "is_admin", 'is_admin = { path = "/admin" }'),
        ("logout", "logout", 'logout = { path = "/logout" }'),
        ("audience", "checks_audience", "checks_audience = true"),
        ("admin-group", "admin_group", 'admin_group = "admins"'),
    ],
)
def test_an_unsupported_scenario_names_the_key_to_add(tmp_path: Path, need: str, key: str, line: str) -> None:
    tags = needs.parse_needs([f"needs:{need}=<party>"], {"party": "paperless-ngx"})
    reason = needs.explain_first_unmet(load_with(tmp_path, WHOAMI), tags)
    assert reason.startswith(f"[relying_parties.paperless-ngx] has no {key}: ")
    assert needs.explain_first_unmet(load_with(tmp_path, WHOAMI + line), tags) == ""


def test_only_an_account_lookup_needs_the_administrator(tmp_path: Path) -> None:
    need = ["accounts=paperless-ngx"]
    assert needs.explain_first_unmet(load_with(tmp_path, WHOAMI), need) == ""
    with_lookup = load_with(tmp_path, WHOAMI + 'account = "/users/{user}"')
    assert "paperless-ngx-admin" in needs.explain_first_unmet(with_lookup, need)


@pytest.mark.parametrize(
    ("name", "keys", "message"),
    [
        ("wiki", "", "a table with whoami"),
        ("Wiki", WHOAMI, "a lower-case name"),
        ("gitea", 'logout = { path = "/bye" }', "relying_parties.gitea.whoami"),
        ("wiki", 'whoami = { path = "/me" }', "exactly one of json, pattern, cookie"),
        ("wiki", 'whoami = { path = "@other.example.org/", json = "name" }', 'begins with "/"'),
        ("wiki", 'whoami = { path = "/me", json = "a[" }', "a JMESPath expression"),
        ("wiki", 'whoami = { path = "/me", pattern = "(" }', "a regular expression"),
        ("wiki", 'whoami = { path = "/me", pattern = "Hello" }', "a group for the username"),
        ("wiki", 'whoami = { path = "/me", json = "name", denied = [502] }', "from 300 to 499"),
        ("wiki", 'whoami = { path = "/me", json = "name", headers = ["Accept"] }', "Name: value"),
        ("wiki", WHOAMI + 'is_admin = { path = "/me", cookie = "admin" }', "at most one of json, pattern"),
        ("wiki", WHOAMI + 'logout = { path = "/", headers = ["Authorization: Basic YTpi"] }', "(not shown)"),
        ("wiki", WHOAMI + 'account = "/users"', "a path with {user}"),
    ],
)
def test_an_invalid_table_is_refused(tmp_path: Path, name: str, keys: str, message: str) -> None:
    with pytest.raises(InventoryErrors) as error:
        load_with(tmp_path, keys, name)
    assert message in str(error.value)


@pytest.mark.parametrize(
    ("endpoint", "status", "text", "expected"),
    [
        (Endpoint("/", json="user.name"), 200, '{"user": {"name": "anna"}}', "anna"),
        (Endpoint("/", json="user.name || ''"), 200, '{"user": null}', ""),
        (Endpoint("/", json="name"), 401, "", ""),
        (Endpoint("/", pattern=r"Hello, (\w+)"), 200, "<p>Hello, anna</p>", "anna"),
        (Endpoint("/", cookie="user"), 200, "", "anna@example.org"),
        (Endpoint("/", cookie="user", denied=(302,)), 303, "", ""),
        (Endpoint("/", json="contains(roles, 'admin')"), 200, '{"roles": ["admin"]}', True),
        (Endpoint("/", pattern="Administration"), 200, "Settings", False),
        (Endpoint("/"), 202, "", True),
        (Endpoint("/"), 403, "", False),
    ],
)
def test_a_response_is_read(endpoint: Endpoint, status: int, text: str, expected: object) -> None:
    assert endpoint.read(type(expected), status, text, {"user": "anna%40example.org"}) == expected


@pytest.mark.parametrize("kind", [str, bool])
@pytest.mark.parametrize(
    ("status", "text"), [(200, "{}"), (200, "<html>"), (200, '{"field": 1}'), (302, ""), (404, ""), (502, "")]
)
def test_an_unexpected_response_is_not_a_denial(kind: type, status: int, text: str) -> None:
    with pytest.raises(ValueError, match=f"GET /me returned HTTP {status}"):
        Endpoint("/me", json="field").read(kind, status, text, {})
