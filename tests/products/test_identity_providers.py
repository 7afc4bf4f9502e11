"""A user's Gherkin scenarios sign in through real identity providers, with no provider-specific code. Needs root."""

from collections.abc import Callable, Iterator
from dataclasses import dataclass

import pytest

from tests.products.sso import applications, providers
from tests.products.sso.directory import PASSWORD, TOTP_SEED
from tests.products.sso.sandbox import open_sandbox
from tests.products.sso.suite import Suite, create_suite


@dataclass(frozen=True)
class Provider:
    """`sites` are the applications in sso/features. `has_global_totp` means that TOTP is not set per user."""

    start: Callable[..., str]
    sites: tuple[str, ...] = ("wiki", "git")
    has_global_totp: bool = False


PROVIDERS = {
    "canaille": Provider(providers.start_canaille, has_global_totp=True),
    "lemonldap": Provider(providers.start_lemonldap, sites=("wiki", "git", "files")),
    "keycloak": Provider(providers.start_keycloak),
}


@dataclass(frozen=True)
class Deployment:
    provider: Provider
    issuer: str
    suite: Suite


@pytest.fixture(scope="module", params=PROVIDERS)
def deployment(
    request: pytest.FixtureRequest, tmp_path_factory: pytest.TempPathFactory
) -> Iterator[Deployment]:
    provider = PROVIDERS[request.param]
    with open_sandbox(tmp_path_factory.mktemp(request.param)) as sandbox:
        issuer = provider.start(sandbox)
        applications.write_pages(sandbox)
        applications.start_apache(sandbox, issuer)
        applications.start_gitea(sandbox, issuer)
        with create_suite(sandbox, "users.inventory.toml") as suite:
            yield Deployment(provider, issuer, suite)


def test_sign_in_denial_and_logout_pass(deployment: Deployment) -> None:
    checks = ("sign-in", "denial", "logout")
    deployment.suite.expect_passes(
        *(f"{site}-{check}" for site in deployment.provider.sites for check in checks)
    )


def test_an_unprotected_page_and_an_ineffective_logout_are_detected(deployment: Deployment) -> None:
    suite = deployment.suite
    applications.start_apache(
        suite.sandbox, deployment.issuer, team_requirement="valid-user", logout_path="/goodbye/"
    )
    try:
        suite.expect_failures({"wiki-denial": "Release plan", "wiki-logout": "Signed in as alice"})
    finally:
        applications.start_apache(suite.sandbox, deployment.issuer)


def test_a_wrong_password_fails_the_access_denial_scenario(deployment: Deployment) -> None:
    deployment.suite.expect_failures(
        {"git-denial": "refused by the identity provider"}, PASSWORD=PASSWORD[::-1]
    )


def test_totp_login_passes_only_with_the_correct_seed(deployment: Deployment) -> None:
    suite = deployment.suite
    if deployment.provider.has_global_totp:
        deployment.provider.start(suite.sandbox, factors=("password", "otp"))
    try:
        suite.expect_passes("wiki-totp")
        suite.expect_failures({"wiki-totp": "refused by the identity provider"}, TOTP_SEED=TOTP_SEED[::-1])
    finally:
        if deployment.provider.has_global_totp:
            deployment.provider.start(suite.sandbox)
