"""Every request to authentik. The lists of its administration are made from the makers' models."""

import json
from contextlib import nullcontext
from types import SimpleNamespace

from clusterspec.check.drift import products
from clusterspec.probes.browser.providers import authentik as pages
from clusterspec.probes.oidc import authentik as login
from clusterspec.probes.oidc.signin import REASON_CREDENTIALS, REASON_FORBIDDEN
from clusterspec.probes.oidc.walk import LoginSession, Page
from clusterspec.probes.settings import providers as settings
from clusterspec.probes.strangers import providers as strangers
from clusterspec.probes.strangers.visitor import Visitor
from clusterspec.target.identity import authentik as administration
from clusterspec.target.identity.common import Person
from clusterspec.target.resources import people
from tests.described.traffic import ACCESS, HERE, HOST, ORIGIN
from tests.recorded import Answer, answers

MARK = r"/api/v3(?!/repos)|/if/flow/|provider\.listed\("
MODULES = {
    administration: (),
    login: ("_FLOW_PATH =",),
    pages: ("_FLOW_PATHS =", "base = issuer.partition"),
    products: (),
    settings: ("def read_keycloak", "def _read_users", "def list_keycloak_expiries"),
    # The page of the setup is no part of the API.
    strangers: ("def check_keycloak", "yield visitor.may(", "def _setup_page_is_open"),
}
RECORDED = answers("authentik")
_SOME = "00000000-0000-4000-8000-000000000001"
_OPTIONAL = {
    "/api/v3/core/tokens/": {"expiring": True, "expires": "2027-01-15T08:00:00Z", "intent": "api"},
    "/api/v3/core/authenticated_sessions/": {"uuid": _SOME},
    "/api/v3/crypto/certificatekeypairs/": {"pk": _SOME},
    "/api/v3/flows/instances/": {"designation": "enrollment"},
    "/api/v3/providers/oauth2/": {"signing_key": _SOME},
}
"""What an object needs beyond the required fields, so that the probes read on."""


def talk(wire):
    _administer(wire)
    _sign_in(wire)
    wire.answer = lambda asked: (
        RECORDED.get(f"open: {asked.url.removeprefix(ORIGIN)}") or _stage("identification")
    )
    found = strangers.check_authentik(Visitor("it", HOST, HERE), ["default-enrollment-flow"])
    assert [each.reason for each in found] == ["SignUpOpen", "SetupOpen"]
    wire.answer = lambda asked: RECORDED[asked.path]
    pages.sign_out(wire.page(), f"{ORIGIN}/application/o/gitea/", "gitea", "")


def _administer(wire):
    def answer(asked):
        operation, _ = wire.description.find(asked.method, asked.url)
        status = next(each for each in (200, 201, 204) if wire.description.fact(operation, str(each)))
        named = {key: value for key, value in asked.query.items() if key in {"name", "username"}}
        given = {"results": [named | _OPTIONAL.get(asked.path, {})]} if asked.method == "GET" else None
        made = wire.description.example(operation, str(status), given)
        return Answer("" if status == 204 else json.dumps(made), status)

    wire.answer, provider = answer, administration.Authentik(HERE, ORIGIN, ACCESS.secret, None)
    provider.create_person(Person("anna", "a@example.org", "Anna", "Arndt", ACCESS.secret), ["admins"])
    provider.join("anna", "admins")
    provider.leave("anna", "admins")
    provider.enable("anna", enabled=False)
    provider.end_sessions("anna")
    provider.remove_person("anna")
    assert (provider.people("made"), provider.groups_of("anna")) == (("made-up",), {"made-up"})
    assert "authentik application made-up" in settings.read_authentik_settings(provider.listed)
    for path, name in (("core/applications", "provider_obj"), ("outposts/instances", "providers_obj.[]")):
        assert wire.description.fact(f"GET /api/v3/{path}/", f"200.results.[].{name}.name")
        wire.of_copies.add(name.partition(".")[0])
    assert len(list(settings.list_authentik_expiries(provider.listed))) == 2
    inventory = SimpleNamespace(credentials=[people.CREDENTIAL])
    cluster = SimpleNamespace(
        _inventory=inventory, _translate_errors=nullcontext, _connect_provider=lambda: provider
    )
    assert products.ProductAdminAccess.enrollments(cluster) == ["made-up"]


def _stage(name):
    return RECORDED[f"stage: {name}"]


def _sign_in(wire):
    walker, page = LoginSession(HERE, None), Page(f"{ORIGIN}/if/flow/login/?next=%2F", 200)
    walker.jar.set("authentik_csrf", "made-up")

    def through(*stages):
        left, again = list(stages), [True]

        def answer(asked):
            # A stage that needs no answer ends with a redirect to the executor.
            if again and again.pop():
                return Answer(status=302, headers={"Location": asked.url})
            if asked.path.startswith("/if/flow/"):
                left.pop(0)
                return Answer("<title>authentik</title>")
            if asked.method == "POST":
                left.pop(0)
                return Answer(status=302, headers={"Location": asked.url})
            return _stage(left[0])

        wire.answer = answer
        assert login.asks(walker, page) is True
        return login.submit(walker, page, "anna", "made-up")

    came = through("identification", "password", "user-login", "next flow", "consent", "away")
    assert came.location.startswith("https://app.example/")
    assert through("identification with password", "denied").why == REASON_FORBIDDEN
    assert through("identification", "wrong password").why == REASON_CREDENTIALS
