"""Check identity providers for open registration, open setup and default passwords. May raise CannotObserve."""

from collections.abc import Iterable, Iterator
from http import HTTPStatus
from urllib.parse import quote, urlencode

from clusterspec.core.findings.finding import Finding
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.strangers.visitor import DEFAULT_PASSWORD, SETUP_OPEN, SIGN_UP_OPEN, Visitor

_CHALLENGE = "E9Melhoa2OwvFrEMTJguCHaoeK1t8URWbuGJSstw-cM"
"""The example PKCE challenge from RFC 7636. The client requires one, but no code is ever exchanged."""


def check_keycloak(visitor: Visitor, realm: str) -> Iterator[Finding]:
    """Yield findings for realms with open registration and for a default admin password."""
    for name in dict.fromkeys((realm, "master")):
        base = f"/realms/{quote(name, safe='')}"
        parameters = {
            "client_id": "account-console",
            "redirect_uri": f"https://{visitor.host}{base}/account/",
            "response_type": "code",
            "scope": "openid",
            "code_challenge": _CHALLENGE,
            "code_challenge_method": "S256",
        }
        path = f"{base}/protocol/openid-connect/registrations"
        page = visitor.ask(f"{path}?{urlencode(parameters)}")
        if page.status == HTTPStatus.OK and "login-actions/registration" in page.text:
            yield visitor.may(
                SIGN_UP_OPEN, f"sign up in the realm {name}", path, "Turn user registration off."
            )
        elif name == realm and page.status != HTTPStatus.BAD_REQUEST:
            raise CannotObserve(f"the registration of the realm {name}", visitor.vantage.name, str(page))
    path = "/realms/master/protocol/openid-connect/token"

    def works(password: str) -> bool:
        form = {"grant_type": "password", "client_id": "admin-cli", "username": "admin", "password": password}
        return bool(visitor.data(path, urlencode(form).encode()))

    if visitor.has_password("admin", "admin", works):
        action = "sign in as admin with the product's example password"
        yield visitor.may(DEFAULT_PASSWORD, action, path)


def check_authentik(visitor: Visitor, enrollments: Iterable[str]) -> Iterator[Finding]:
    """Yield findings for authentik flows that let anyone sign up or set the first administrator's password.

    `enrollments` lists the slugs of the enrollment flows. A flow that requires an invitation or an external
    identity source denies anonymous access, so it is not reported.
    """

    def first_stage(slug: str) -> dict[str, str]:
        return visitor.data(f"/api/v3/flows/executor/{quote(slug, safe='')}/?query=") or {}

    linked_flow = str(first_stage("default-authentication-flow").get("enroll_url") or "").partition(
        "/if/flow/"
    )[2]
    for slug in sorted({*enrollments, linked_flow.partition("/")[0]} - {""}):
        if first_stage(slug).get("component") in {"ak-stage-prompt", "ak-stage-captcha"}:
            advice = "Begin the flow with an invitation stage, or delete it."
            yield visitor.may(SIGN_UP_OPEN, f"sign up through the flow {slug}", f"/if/flow/{slug}/", advice)
    action, advice = "set the password of akadmin", "Complete the initial setup."
    if first_stage("initial-setup").get("component") == "ak-stage-prompt":
        yield visitor.may(SETUP_OPEN, action, "/if/flow/initial-setup/", advice)
    elif _setup_page_is_open(visitor):
        yield visitor.may(SETUP_OPEN, action, "/setup", advice)


def _setup_page_is_open(visitor: Visitor) -> bool:
    """Return whether authentik's /setup page is still available.

    Newer versions allow the initial-setup flow only when /setup starts it. A HEAD request for /setup returns 200
    until the setup is complete, and 503 afterwards.
    """
    if visitor.status_of("/setup") != HTTPStatus.OK:
        return False
    # A proxy may return its own page for every path.
    return visitor.status_of("/clusterspec-no-such-page") != HTTPStatus.OK
