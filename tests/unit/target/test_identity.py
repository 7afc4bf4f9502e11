"""The client of Keycloak's admin API, against a server with its answers; the settings of relying parties."""

import json
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import replace
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from threading import Thread
from types import SimpleNamespace
from typing import Any, cast
from unittest.mock import Mock, call, create_autospec
from urllib.parse import parse_qs, urlsplit

import pytest
import yaml

from clusterspec.bootstrap.repository.reading.substitution import Variables
from clusterspec.lab.lab import REPOSITORY, Lab
from clusterspec.lab.units.layer_03_configuration import realm, relying_parties
from clusterspec.probes.vantage import LocalVantage
from clusterspec.target.identity.administration import Person, get_public_origin, make_admin_client, realm_of
from clusterspec.target.identity.authentik import Authentik
from clusterspec.target.identity.keycloak import Keycloak
from clusterspec.target.identity.keycloak_flows import Step, make_restricted_flow
from clusterspec.target.inventory import Identity, load
from clusterspec.target.secret import Secret

INVENTORIES = Path(__file__).parents[3] / "inventories"
LAB, LIVE = (load(INVENTORIES / name) for name in ("lab.toml", "example-live.toml"))
PASSWORD = "correct-horse"
HERE = LocalVantage("here")
ANNA = Person("anna", "anna@example.org", "Anna", "Arndt", Secret("anna", "battery-staple"))


class _Answers(BaseHTTPRequestHandler):
    server: Any

    def _answer(self) -> None:
        asked, body = urlsplit(self.path), self.rfile.read(int(self.headers.get("Content-Length") or 0))
        query = {key: values[0] for key, values in parse_qs(asked.query).items()}
        if asked.path == "/realms/master/protocol/openid-connect/token":
            right = parse_qs(body.decode())["password"] == [PASSWORD]
            said = {"access_token": "t"} if right else {"error": "invalid_grant", "error_description": "No."}
            self._say(200 if right else 401, said)
        else:
            self.server.asked.append((self.command, asked.path.removeprefix("/admin/realms/it"), body))
            self._say(*self.server.reply(self.command, asked.path.removeprefix("/admin/realms/it"), query))

    do_GET = do_POST = do_PUT = do_DELETE = _answer  # noqa: N815 - http.server's names

    def _say(self, status: int, said: Any) -> None:
        encoded = b"" if said is None else json.dumps(said).encode()
        self.send_response(status)
        self.send_header("Content-Length", str(len(encoded)))
        self.end_headers()
        self.wfile.write(encoded)

    def log_message(self, format: str, *args: object) -> None:  # noqa: A002 - its name there
        pass


def _one_person_one_group(method: str, path: str, query: dict[str, str]) -> tuple[int, Any]:
    """A realm with the user Anna and one group; a client "web" with a secret."""
    if method != "GET":
        return 204, None
    known = {
        "/users": [{"id": "1", "username": "anna", "enabled": True}],
        "/users/1/groups": [{"id": "9", "name": "people"}],
        "/groups": [{"id": "9", "name": "people"}] if query.get("search") == "people" else [],
        "/clients": [
            {"id": "5", "clientId": "web", "secret": "hidden", "attributes": {"a": "1"}, "name": "kept"}
        ],
        "/clients/5/client-secret": {"value": "hidden"},
        "/clients/5/protocol-mappers/models": [],
        "/client-scopes": [{"id": "7", "name": "groups"}],
    }
    return (200, known[path]) if path in known else (404, {"error": "Not found"})


@contextmanager
def keycloak(password: str = PASSWORD) -> Iterator[tuple[Keycloak, list[tuple[str, str, bytes]]]]:
    server: Any = ThreadingHTTPServer(("127.0.0.1", 0), _Answers)
    server.asked, server.reply = [], _one_person_one_group
    thread = Thread(target=server.serve_forever, kwargs={"poll_interval": 0.02}, daemon=True)
    thread.start()
    try:
        base = f"http://127.0.0.1:{server.server_address[1]}"
        yield Keycloak(HERE, base, "it", "admin", Secret("identity-admin", password), None), server.asked
    finally:
        server.shutdown()
        server.server_close()
        thread.join()


def test_rejected_login_quotes_the_provider_error_without_the_password() -> None:
    with keycloak("wrong-horse") as (it, _), pytest.raises(OSError, match="invalid_grant; No") as refused:
        it.people("")
    assert "wrong-horse" not in str(refused.value)


def test_unreachable_provider_raises_a_network_error() -> None:
    it = Keycloak(HERE, "http://127.0.0.1:9", "it", "admin", Secret("admin", "unused-admin-password"), None)
    with pytest.raises(OSError, match=r"http://127\.0\.0\.1:9 from here: "):
        it.realm()


def test_user_is_not_created_if_a_group_is_missing() -> None:
    with keycloak() as (it, asked), pytest.raises(OSError, match="no group 'nowhere'"):
        it.create_person(ANNA, ["people", "nowhere"])
    assert {method for method, _, _ in asked} == {"GET"}


def test_users_are_matched_by_full_name_and_added_to_groups() -> None:
    with keycloak() as (it, asked):
        it.create_person(ANNA, ["people"])
        it.remove_person("ann")
        assert it.people("an") == ("anna",)
        assert it.groups_of("anna") == {"people"}
    changed = [(method, path) for method, path, _ in asked if method != "GET"]
    assert changed == [("POST", "/users"), ("PUT", "/users/1/groups/9")]


def test_default_group_is_added_to_the_realm() -> None:
    with keycloak() as (it, asked):
        it.put_default_group("people")
    assert [(method, path) for method, path, _ in asked if method != "GET"] == [("PUT", "/default-groups/9")]


@pytest.mark.parametrize(("allowed", "default"), [("people", []), (None, [call(realm.EVERYONE)])])
def test_lab_realm_has_a_default_group_only_if_no_group_is_required_to_sign_in(
    monkeypatch: pytest.MonkeyPatch, allowed: str | None, default: list[object]
) -> None:
    it, lab = create_autospec(Keycloak, instance=True), cast("Lab", SimpleNamespace(inventory=LAB))
    it.realm_name = "it"
    identity = replace(realm.identity_provider.settings(lab), allowed_group=allowed)
    monkeypatch.setattr(realm.identity_provider, "settings", lambda _: identity)
    monkeypatch.setattr(realm.identity_provider, "connect_as_admin", lambda _: it)
    monkeypatch.setattr(realm, "put_browser_flow", Mock())
    realm.start(lab)
    assert it.put_default_group.call_args_list == default


def test_client_update_keeps_unspecified_settings_and_hides_the_secret() -> None:
    with keycloak() as (it, asked):
        found = it.client("web")
        assert found
        assert found["secret"] is None
        assert it.client_secret("web") == Secret("client-secret-web", "hidden")
        it.put_client({"clientId": "web", "attributes": {"b": "2"}, "optionalClientScopes": ["groups"]})
    put = [(path, json.loads(body)) for method, path, body in asked if method == "PUT" and body]
    assert [(path, body["name"], body["attributes"], "secret" in body) for path, body in put] == [
        ("/clients/5", "kept", {"a": "1", "b": "2"}, False)
    ]
    assert ("PUT", "/clients/5/optional-client-scopes/7", b"") in asked


def test_restricted_flow_checks_the_role_for_existing_sessions_too() -> None:
    known, outsiders = make_restricted_flow("people")
    assert [step.requirement for step in (known, outsiders)] == ["REQUIRED", "CONDITIONAL"]
    assert [step.name for step in known.steps] == ["auth-cookie", "by a password"]
    condition = Step(
        "conditional-user-role", "REQUIRED", settings={"condUserRole": "people", "negate": "true"}
    )
    assert outsiders.steps[0] == condition
    assert outsiders.steps[1].name == "deny-access-authenticator"


def test_inventory_selects_the_keycloak_or_authentik_admin_client() -> None:
    token = Secret("identity-admin", "t")
    assert isinstance(make_admin_client(LAB, HERE, token, None), Keycloak)
    assert isinstance(make_admin_client(LIVE, HERE, token, None), Authentik)
    there = Identity("keycloak", "https://auth.example.org:8443/realms/people", "people")
    assert (get_public_origin(there), realm_of(there)) == ("https://auth.example.org:8443", "people")


@pytest.mark.parametrize("name", sorted(LAB.relying_parties))
def test_oidc_client_allows_only_the_code_flow_and_one_redirect_uri(name: str) -> None:
    party = LAB.relying_parties[name]
    made = relying_parties.build_oidc_client(party, Secret("s", "hidden"))
    assert made["redirectUris"] == [party.redirect_uri]
    allowed = {key for key, value in made.items() if key.endswith(("Enabled", "Required")) and value is True}
    assert allowed == {"standardFlowEnabled"}
    assert "openid" not in made["optionalClientScopes"]
    assert "hidden" not in repr(made)


def configured(party: str, key: str) -> str:
    """A file in a ConfigMap of an application, with the outputs of its client."""
    values = Variables(relying_parties.build_flux_variables(cast("Lab", SimpleNamespace(inventory=LAB))))
    objects = yaml.safe_load_all(values.substitute((REPOSITORY / f"k8s/{party}/{party}.yaml").read_text()))
    return next(one["data"][key] for one in objects if key in one.get("data", ()))


def test_synapse_maps_preferred_username_and_has_no_inline_client_secret() -> None:
    text = configured("matrix", "homeserver.yaml")
    provider = yaml.safe_load(text)["oidc_providers"][0]
    assert (
        provider["user_mapping_provider"]["config"]["localpart_template"] == "{{ user.preferred_username }}"
    )
    assert provider["client_secret_path"]
    assert "client_secret" not in provider
