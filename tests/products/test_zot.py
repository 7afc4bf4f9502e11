"""Registry SSO with zot as a substitute for Harbor, and Keycloak as the identity provider. Needs root."""

import json
from collections.abc import Iterator

import pytest

from tests.products.sso.applications import start_zot
from tests.products.sso.providers import start_keycloak
from tests.products.sso.sandbox import open_sandbox
from tests.products.sso.suite import Suite, create_suite

LOGIN_START, WRONG_PASSWORD = "login-leads-to-provider[Harbor]", "wrong-password-refused[Harbor]"
FIRST_LOGIN, SIGN_OUT = "sso-user[Harbor]", "sso-sign-out[Harbor]"
ADMIN_GROUP = ("sso-admin[Harbor]", "sso-promoted[Harbor]", "sso-demoted[Harbor]")


@pytest.fixture(scope="module")
def suite(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Suite]:
    """A suite with a running Keycloak. Each test restarts zot with its own settings."""
    with open_sandbox(tmp_path_factory.mktemp("zot")) as sandbox:
        start_keycloak(sandbox)
        inventory_parts = ("users.inventory.toml", "registry.inventory.toml")
        with create_suite(
            sandbox, *inventory_parts, entry_module="tests.products.sso.zot_as_harbor"
        ) as created_suite:
            inventory = created_suite.folder / "inventory.toml"
            inventory.write_text(
                inventory.read_text().replace("[cluster]\n", '[cluster]\nroadmap = "platform"\n')
            )
            yield created_suite


def test_registry_scenarios_pass_and_report_the_substitute(suite: Suite) -> None:
    start_zot(suite.sandbox)
    run_folder = suite.expect_passes(
        LOGIN_START,
        WRONG_PASSWORD,
        FIRST_LOGIN,
        SIGN_OUT,
        *ADMIN_GROUP,
        "member-pushes",
        "outsider-cannot-push",
    )
    substitutes = json.loads((run_folder / "run.json").read_text())["stand_ins"]
    assert ("zot", "Harbor", "product") in [
        (substitute["name"], substitute["stands_for"], substitute["kind"]) for substitute in substitutes
    ]
    lines = json.loads((run_folder / "results.json").read_text())["roadmap"]["lines"]
    assert {line["text"]: line["tested_against"] for line in lines if line["state"] == "holds"}[
        "Users sign in to Harbor with a browser"
    ] == "another real product"


def test_a_wrong_groups_claim_and_an_ineffective_logout_are_detected(suite: Suite) -> None:
    start_zot(suite.sandbox, groups_claim="roles")
    suite.sandbox.start_proxy(extra_locations="location = /zot/auth/logout { return 204; }")
    try:
        suite.expect_failures(
            dict.fromkeys(ADMIN_GROUP, "not an administrator")
            | {"member-pushes": "403", SIGN_OUT: "still has a session"}
        )
    finally:
        suite.sandbox.start_proxy()


def test_a_wrong_username_claim_and_an_open_push_policy_are_detected(suite: Suite) -> None:
    start_zot(suite.sandbox, username_claim="email", team_default_actions=("read", "create"))
    suite.expect_failures({FIRST_LOGIN: "@example.org', not an administrator", "outsider-cannot-push": "202"})


def test_an_internal_callback_address_is_detected(suite: Suite) -> None:
    """No setting makes Keycloak accept a wrong password, but its error page must not count as a rejected password."""
    start_zot(suite.sandbox, external_url="http://localhost:5000")
    suite.expect_failures({LOGIN_START: "localhost:5000", WRONG_PASSWORD: "redirect_uri"})
