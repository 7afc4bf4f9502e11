"""The built-in SSO scenarios run for zot and JupyterHub, which only inventory tables describe. Needs root."""

import sqlite3
from collections.abc import Iterator
from contextlib import closing, contextmanager

import pytest

from tests.products.sso.applications import start_jupyterhub, start_zot
from tests.products.sso.providers import start_keycloak
from tests.products.sso.sandbox import open_sandbox
from tests.products.sso.suite import Suite, create_suite

HUB, ZOT = "jupyterhub", "zot-registry"
SCENARIOS = (
    *("sso-admin", "sso-user", "sso-promoted", "sso-demoted"),
    *("login-leads-to-provider", "login-requests-unique", "redirect-uri-exact", "login-state-unchanged"),
    *("wrong-password-refused", "disabled-account-refused", "provider-clock"),
    *("code-needs-verifier", "code-single-use", "code-short-lived", "code-needs-client-secret"),
)
FORGERIES = ("an altered state, the state", "an expired code, the code", "a code of another client, the code")


@pytest.fixture(scope="module")
def suite(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Suite]:
    with open_sandbox(tmp_path_factory.mktemp("tables")) as sandbox:
        start_keycloak(sandbox, code_lifetime=10)
        start_zot(sandbox)
        start_jupyterhub(sandbox)
        with create_suite(sandbox, "users.inventory.toml", "tables.inventory.toml") as created_suite:
            yield created_suite


@contextmanager
def edit_inventory(suite: Suite, old: str, new: str) -> Iterator[None]:
    file = suite.folder / "inventory.toml"
    original = file.read_text()
    assert old in original
    file.write_text(original.replace(old, new))
    try:
        yield
    finally:
        file.write_text(original)


@pytest.mark.parametrize("name", [HUB, ZOT])
def test_the_generic_scenarios_pass(suite: Suite, name: str) -> None:
    suite.expect_passes(
        *(f"{scenario}[{name}]" for scenario in SCENARIOS),
        *(f"forgery-refused[{name}, {forgery}]" for forgery in FORGERIES),
    )


def test_zot_ends_its_session_and_checks_the_audience(suite: Suite) -> None:
    suite.expect_passes(f"sso-sign-out[{ZOT}]", f"foreign-audience-refused[{ZOT}]")


def test_a_cookie_that_outlives_the_logout_is_detected(suite: Suite) -> None:
    """JupyterHub's logout only deletes the signed cookie from the browser."""
    suite.expect_failures({f"sso-sign-out[{HUB}]": "has no session and accepts the old session"})


def test_the_accounts_of_temporary_users_are_removed(suite: Suite) -> None:
    suite.expect_passes(f"sso-user[{HUB}]")
    with closing(sqlite3.connect(suite.sandbox.folder / "jupyterhub.sqlite")) as database:
        assert database.execute("SELECT name FROM users").fetchall() == []


def test_a_wrong_admin_group_fails_with_its_cause(suite: Suite) -> None:
    start_zot(suite.sandbox, admin_group="operators")
    start_jupyterhub(suite.sandbox, admin_group="operators")
    try:
        suite.expect_failures(
            {
                f"sso-admin[{name}]": f"{name} did not grant the role to a member of the group {group}"
                for name, group in ((HUB, "hub-admins"), (ZOT, "registry-admins"))
            }
        )
    finally:
        start_zot(suite.sandbox)
        start_jupyterhub(suite.sandbox)


def test_an_admin_request_that_anybody_may_send_proves_nothing(suite: Suite) -> None:
    with edit_inventory(suite, '"/v2/system/base/blobs/uploads/", method = "POST"', '"/livez"'):
        suite.expect_failures({f"sso-admin[{ZOT}]": "also true for an anonymous user"})


def test_an_application_that_rejects_every_login_does_not_pass_as_rejecting_forgeries(suite: Suite) -> None:
    suite.sandbox.start_proxy(extra_locations="location = /zot/auth/callback/oidc { return 401; }")
    try:
        suite.expect_failures({f"forgery-refused[{ZOT}, {FORGERIES[0]}]": "the login without a forgery"})
    finally:
        suite.sandbox.start_proxy()


def test_a_scenario_that_lacks_a_key_is_unsupported_and_names_the_key(suite: Suite) -> None:
    keys = {
        f"sso-sign-out[{HUB}]": "logout",
        f"sso-user[{ZOT}]": "is_admin",
        f"foreign-audience-refused[{HUB}]": "checks_audience",
    }
    with (
        edit_inventory(suite, 'logout = { path = "/hub', "#"),
        edit_inventory(suite, 'is_admin = { path = "/v2', "#"),
    ):
        scenarios = suite.run_command("run", *keys)["scenarios"]
    assert {scenario["id"]: scenario["verdict"] for scenario in scenarios} == dict.fromkeys(
        keys, "unsupported"
    )
    for scenario in scenarios:
        assert f"has no {keys[scenario['id']]}: " in scenario["reason"]
