"""What applications say to a login, a forgery and a question, as Gitea 1.26, OpenBao 2.7 and Synapse 1.163 said it.

Harbor's and Grafana's answers are written from their sources.
"""

import json
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from pathlib import Path
from types import SimpleNamespace
from typing import Any
from urllib.parse import urlsplit

import pytest

from clusterspec.probes.oidc.relying_party import (
    REASON_CODE,
    REASON_STATE,
    Access,
    Account,
    Refusal,
    SignedIn,
    Start,
    parse_authorization_request,
)
from clusterspec.probes.oidc.walk import LoginSession
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.products.catalogue import APPLICATIONS
from clusterspec.probes.products.gitea import api as gitea
from clusterspec.probes.products.grafana import api as grafana
from clusterspec.probes.products.harbor import api as harbor
from clusterspec.probes.products.matrix import api as matrix
from clusterspec.probes.products.vault import api as vault
from clusterspec.target.secret import Secret
from tests.recorded import answers
from tests.unit.probes.sites import Answer, Asked, Said, Sites, openings

HOST = "app.example.org"
BACK = f"https://{HOST}/callback?code=c&state=s"
AUTHORIZE = (
    "https://auth.example.org/authorize?client_id=app&redirect_uri=https%3A%2F%2Fapp.example.org%2Fcallback"
    "&response_type=code&scope=openid+email&state=the-state&nonce=the-nonce&code_challenge_method=S256"
)
ADMIN = Access("admin", Secret("administrator", "pw"))


@dataclass(frozen=True)
class StubRelyingParty:
    client_id: str = "app"
    login_start: str = f"https://{HOST}/login"
    redirect_uri: str = f"https://{HOST}/callback"
    role: str | None = "people"


@pytest.fixture
def app(tmp_path: Path) -> Iterator[Callable[[Answer], Sites]]:
    yield from openings(tmp_path, (HOST,))


def paths(**said: Said) -> Answer:
    """Answer by the last part of a path."""
    return lambda asked: said.get(urlsplit(asked.url).path.rpartition("/")[2].replace("-", "_"))


def test_an_authorization_request_is_parsed_and_hides_state_and_nonce() -> None:
    start = parse_authorization_request(AUTHORIZE)
    assert (start.host, start.client_id, start.scopes, start.response_type, start.challenge_method) == (
        "auth.example.org",
        "app",
        ("openid", "email"),
        "code",
        "S256",
    )
    assert (start.state, start.nonce) == ("the-state", "the-nonce")
    assert "the-state" not in f"{start} {start!r}"
    assert "the-nonce" not in f"{start} {start!r}"


@pytest.mark.parametrize("name", APPLICATIONS)
def test_starting_a_login_returns_the_authorization_request(
    app: Callable[[Answer], Sites], name: str
) -> None:
    data = json.dumps({"data": {"auth_url": AUTHORIZE}})
    at = app(lambda asked: Said(data) if asked.method == "POST" else Said("", 302, AUTHORIZE))
    assert APPLICATIONS[name].api.begin(
        LoginSession(at, at.roots), StubRelyingParty()
    ) == parse_authorization_request(AUTHORIZE)


@pytest.mark.parametrize("name", APPLICATIONS)
def test_a_failed_login_start_returns_the_error_response(app: Callable[[Answer], Sites], name: str) -> None:
    at = app(lambda _asked: Said("<title>Internal Server Error</title>", 500))
    began = APPLICATIONS[name].api.begin(LoginSession(at, at.roots), StubRelyingParty())
    assert not isinstance(began, Start)
    assert str(began).startswith("HTTP 500 from https://app.example.org/login")


@pytest.mark.parametrize("name", APPLICATIONS)
def test_an_account_is_unknown_if_the_account_api_is_missing(
    app: Callable[[Answer], Sites], name: str
) -> None:
    at = app(lambda _asked: Said("<h1>404 page not found</h1>", 404))
    with pytest.raises(CannotObserve, match=r"the (account|entity) anna"):
        APPLICATIONS[name].api.account(at, HOST, "anna", ADMIN, at.roots)


# Gitea


def test_gitea_refusal_reason_is_read_from_the_sign_in_page(app: Callable[[Answer], Sites]) -> None:
    said = '<div class="ui negative message flash-message flash-error"><p>state token mismatch</p></div>'
    at = app(
        paths(callback=Said("", 303, "/user/login"), login=Said(said), settings=Said("", 303, "/user/login"))
    )
    came = APPLICATIONS["gitea"].api.finish(LoginSession(at, at.roots), BACK)
    assert came == Refusal(200, "state token mismatch", why=REASON_STATE)


def test_gitea_login_returns_the_signed_in_user(app: Callable[[Answer], Sites]) -> None:
    settings = Said('<input id="username" name="name" value="anna">')

    def answer(asked: Asked) -> Said | None:
        path = urlsplit(asked.url).path
        if path == "/callback":
            return Said("", 303, "/", ("session=1; Secure; Path=/",))
        return (
            settings if path == "/user/settings" and "session=1" in asked.headers["Cookie"] else Said("home")
        )

    at = app(answer)
    assert APPLICATIONS["gitea"].api.finish(LoginSession(at, at.roots), BACK) == SignedIn("anna")


def test_gitea_accounts_are_read_with_admin_credentials(app: Callable[[Answer], Sites]) -> None:
    known = {"login": "anna", "email": "a@example.org", "is_admin": True, "source_id": 2}
    at = app(paths(anna=Said(json.dumps(known)), unknown=Said('{"message":"user does not exist"}', 404)))
    assert gitea.account(at, HOST, "anna", ADMIN, at.roots) == Account(
        "anna", "a@example.org", administrator=True, source="source 2"
    )
    assert gitea.account(at, HOST, "unknown", ADMIN, at.roots) is None
    assert at.asked[0].headers["Authorization"] == "Basic YWRtaW46cHc="


def test_gitea_accepts_an_access_token_after_the_password_was_regenerated(
    app: Callable[[Answer], Sites],
) -> None:
    recorded, token = answers("gitea"), Access("ada", Secret("administrator", "a-token"))

    def answer(asked: Asked) -> Said:
        valid = asked.headers["Authorization"] == "Basic YWRhOmEtdG9rZW4="  # ada:a-token
        said = recorded[f"/api/v1/users/ada, with {'an access token' if valid else 'a wrong password'}"]
        return Said(said.text, said.status)

    at = app(answer)
    assert gitea.account(at, HOST, "ada", token, at.roots) == Account(
        "ada", "ada@example.org", administrator=True, source=""
    )
    with pytest.raises(CannotObserve, match=r"credential is refused \(401\).*regenerated.*access token"):
        gitea.account(at, HOST, "ada", ADMIN, at.roots)


# Vault


def test_vault_refusal_is_returned_with_its_reason(app: Callable[[Answer], Sites]) -> None:
    at = app(lambda _asked: Said('{"errors":["Expired or missing OAuth state."]}', 400))
    came = vault.finish(LoginSession(at, at.roots), BACK)
    assert came == Refusal(400, "Expired or missing OAuth state.", why=REASON_STATE)


def test_vault_admin_status_is_derived_from_group_policies(app: Callable[[Answer], Sites]) -> None:
    def answer(asked: Asked) -> Said | None:
        data: dict[str, Any] = {
            "/v1/sys/auth": {"oidc/": {"accessor": "x"}},
            "/v1/identity/lookup/entity": {
                "inherited_group_ids": ["g"],
                "policies": None,
                "aliases": [
                    {"name": "anna", "mount_accessor": "another"},
                    {
                        "name": "anna@example.org",
                        "mount_accessor": "x",
                        "mount_path": "auth/oidc/",
                        "metadata": {"email": "role@example.org"},
                    },
                ],
            },
            "/v1/identity/group/id/g": {"policies": ["admin"]},
        }
        if "unknown" in asked.body:
            return Said("", 204)
        found = data.get(urlsplit(asked.url).path)
        return None if found is None else Said(json.dumps({"data": found}))

    at = app(answer)
    assert vault.account(at, HOST, "looked-for", ADMIN, at.roots) == Account(
        "anna@example.org", "role@example.org", administrator=True, source="oidc/"
    )
    assert vault.account(at, HOST, "unknown", ADMIN, at.roots) is None


# Matrix


@pytest.mark.parametrize(
    "callback",
    [
        Said("", 302, "https://client/?loginToken=t"),
        Said('<a href="https://client/?loginToken=t">Continue</a>'),
    ],
)
def test_a_matrix_login_token_is_exchanged_for_a_session(
    app: Callable[[Answer], Sites], callback: Said
) -> None:
    at = app(
        paths(
            callback=callback,
            login=Said('{"access_token": "a"}'),
            whoami=Said('{"user_id": "@anna:example.org"}'),
        )
    )
    assert matrix.finish(LoginSession(at, at.roots), BACK) == SignedIn("@anna:example.org")


@pytest.mark.parametrize(
    ("status", "document", "why"),
    [
        (403, {"errcode": "M_FORBIDDEN", "error": "Invalid login token"}, REASON_CODE),
        (429, {"errcode": "M_LIMIT_EXCEEDED", "error": "Too Many Requests"}, ""),
        (502, {}, ""),
    ],
)
def test_only_an_invalid_matrix_login_token_counts_as_a_rejected_code(
    app: Callable[[Answer], Sites], status: int, document: dict[str, str], why: str
) -> None:
    at = app(paths(login=Said(json.dumps(document), status)))
    answer = matrix.exchange_login_token(LoginSession(at, at.roots), HOST, "t")
    assert isinstance(answer, Refusal)
    assert answer.why == why


def test_matrix_refusal_is_returned_with_its_reason(app: Callable[[Answer], Sites]) -> None:
    said = (
        '<h1>There was an error</h1><strong id="errormsg">Code not valid</strong>'
        '<div id="error_code"><p>Error code</p><p>invalid_grant</p></div>'
    )
    at = app(paths(callback=Said(said, 400)))
    came = matrix.finish(LoginSession(at, at.roots), BACK)
    assert isinstance(came, Refusal)
    assert came.message.endswith("invalid_grant: Code not valid")
    assert came.why == REASON_CODE


def test_matrix_accounts_are_read_from_the_user_profile(app: Callable[[Answer], Sites]) -> None:
    def answer(asked: Asked) -> Said | None:
        if asked.url.endswith("%40anna%3Aexample.org"):
            return Said('{"displayname": "Anna"}')
        unknown = "M_UNRECOGNIZED" if "odd" in asked.url else "M_UNKNOWN"
        return Said(json.dumps({"errcode": unknown}), 404)

    at = app(answer)
    assert matrix.account(at, HOST, "anna", None, at.roots) == Account(
        "@anna:example.org", "", administrator=False
    )
    assert matrix.account(at, HOST, "unknown", None, at.roots) is None
    with pytest.raises(CannotObserve):
        matrix.account(at, HOST, "odd", None, at.roots)


# Harbor, Grafana


def test_harbor_refusal_reason_and_accounts_are_read(app: Callable[[Answer], Sites]) -> None:
    recorded = answers("harbor")
    at = app(
        paths(
            callback=Said('{"errors":[{"code":"BAD_REQUEST","message":"State mismatch"}]}', 400),
            current=Said(recorded["/api/v2.0/users/current, without a session"].text, 401),
            users=Said(recorded["administrator: /api/v2.0/users"].text),
        )
    )
    assert APPLICATIONS["harbor"].api.finish(LoginSession(at, at.roots), BACK) == Refusal(
        400, "BAD_REQUEST State mismatch", why=REASON_STATE
    )
    assert harbor.account(at, HOST, "anna", ADMIN, at.roots) == Account(
        "anna", "a@example.org", administrator=True, source="by OIDC"
    )
    assert harbor.account(at, HOST, "unknown", ADMIN, at.roots) is None


def test_grafana_refusal_reason_and_accounts_are_read(app: Callable[[Answer], Sites]) -> None:
    why = "Provided state does not match stored state"
    settings = f'<script>window.grafanaBootData = {{"loginError": "{why}"}}</script>'
    recorded = {path: Said(each.text, each.status) for path, each in answers("grafana").items()}

    def answer(asked: Asked) -> Said | None:
        found = {
            **recorded,
            "/callback": Said("", 302, "/login"),
            "/login": Said(settings),
            "/api/user": Said('{"message": "Unauthorized"}', 401),
        }
        path = urlsplit(asked.url).path
        return found[f"{path}, unknown"] if asked.url.endswith("=unknown") else found.get(path)

    at = app(answer)
    expected = Account("anna", "a@example.org", administrator=True, source="Generic OAuth")
    assert APPLICATIONS["grafana"].api.finish(LoginSession(at, at.roots), BACK) == Refusal(
        200, why, why=REASON_STATE
    )
    assert grafana.account(at, HOST, "anna", ADMIN, at.roots) == expected
    assert grafana.account(at, HOST, "unknown", ADMIN, at.roots) is None


SCRIPT = """# Gitea's options: --admin-group "of-a-comment"
known=$(echo "$sources" | awk -F'|' '{ gsub(/[ \\t]/, "", $2) } $2 == "identity" { print $1 + 0 }')
set -- "$@" --name "identity" \\
  --group-claim-name groups --admin-group "the admins" --skip-local-2fa
"""


def test_gitea_admin_groups_are_read_from_the_setup_script() -> None:
    data = {"app.ini": "[server]\nNAME = it's a site\n", "configure.sh": SCRIPT}
    api: Any = SimpleNamespace(get=lambda *_asked, **_how: {"data": data})
    assert gitea.admin_groups(api, "gitea") == ("the admins",)
    nothing: Any = SimpleNamespace(get=lambda *_asked, **_how: None)
    assert gitea.admin_groups(nothing, "gitea") == ()
